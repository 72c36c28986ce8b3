package dev.etcdj.etcdutl.command.backup;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.TimeFlag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.ExpireLeasesFlag;
import dev.etcdj.etcdutl.command.NewMemberFlags;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.RestorePlan.Restored;
import dev.etcdj.server.backup.archive.RestoreRevision;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// `backup restore`: turns its flags into a [RestoreTarget], and runs a [BackupRestore].
public final class BackupRestoreCommand {
  public static final OfflineCommand COMMAND =
      OfflineCommand.of(
              "backup restore",
              "--backup-url {url} (--data-dir {dir} (--take-over | --copy) | --snapshot-file {file}) [flags]",
              "Restores a state of a backup to a snapshot file, or to a data directory with a raised revision",
              (line, context) -> new BackupRestoreCommand(line).run(context))
          .with(BackupLocation.FLAGS)
          .with(NewMemberFlags.FLAGS)
          .with(ExpireLeasesFlag.FLAG)
          .with(
              Flag.bool(
                  "copy",
                  "Make a second cluster, as for a drill; it never writes to this backup, and the original goes on"),
              Flag.bool(
                  "restore-users",
                  "Take users, roles and passwords back too (default: keep the backup's newest)"),
              Flag.unsigned("revision", 0, "Revision to restore (default, or 0: the newest state)"),
              Flag.text(
                  "snapshot-file", "", "Path of a new snapshot file, which etcd's tools can read"),
              Flag.bool(
                  "take-over",
                  "Replace the cluster that has written the backup; its members exit, and stay out"),
              Flag.text(
                  "time",
                  "",
                  "Restore the state at this time: 2026-01-02T15:04:05Z, the output of date, or 10m for ten minutes ago"),
              Flag.unsigned(
                  "timeline",
                  0,
                  "Timeline of --revision or --time (default: the newest that has it)"))
          .requiring("backup-url");

  private final BackupLocation location;
  private final NewMemberFlags member;
  private final long revision;
  private final @Nullable Path snapshotFile;
  private final boolean hasDataDir;
  private final @Nullable String time;
  private final long timeline;
  private final boolean hasBump;
  private final boolean expiresLeases;
  private final boolean takeOver;
  private final boolean isCopy;
  private final boolean restoresUsers;

  private BackupRestoreCommand(Arguments line) {
    location = BackupLocation.withoutArguments(line);
    member = new NewMemberFlags(line);
    revision = line.number("revision");
    snapshotFile = line.pathOrNull("snapshot-file");
    hasDataDir = line.pathOrNull("data-dir") != null;
    time = line.has("time") ? line.text("time") : null;
    hasBump = line.has("bump-revision");
    expiresLeases = ExpireLeasesFlag.isSet(line);
    takeOver = line.is("take-over");
    isCopy = line.is("copy");
    restoresUsers = line.is("restore-users");
    timeline = line.number("timeline");
  }

  private void run(CommandContext context) throws ConfigException, IOException {
    boolean json = context.isJson();
    boolean toFile = snapshotFile != null;
    Failure.require(toFile != hasDataDir, "give either --data-dir or --snapshot-file");
    Failure.require(revision == 0 || time == null, "give either --revision or --time, not both");
    Failure.require(
        timeline == 0 || revision > 0 || time != null, "--timeline needs --revision or --time");
    long bump = member.bump();
    Failure.require(!toFile || bump == 0, "--bump-revision needs --data-dir");
    Failure.require(
        !takeOver || !(toFile || hasBump), "--take-over needs --data-dir, and no --bump-revision");
    Failure.require(
        toFile || takeOver != isCopy,
        "give either --take-over, which replaces the cluster of this backup and stops it, or --copy,"
            + " which leaves that cluster and its backup alone");
    boolean isAlone = toFile || member.config().cluster().initialMembers().size() == 1;
    Failure.require(
        isAlone || time == null || !TimeFlag.isRelative(time),
        "a duration or a time of day could give each member another state: give --time a date, such as the output"
            + " of `date -d '10 minutes ago'`");
    RestoreTarget asked = askedTarget();
    try (Backup backup = location.open()) {
      if (takeOver) {
        Failure.require(
            RestoreRevision.mayReserve(
                ServerConfig.builder().backup(at -> at.url(location.url())).build().backup()),
            "run --take-over as the owner of the backup directory, or the members cannot read its record");
      }
      RestoreTarget target = asked != null ? asked : location.newest(backup);
      if (takeOver && asked == null) {
        RestoreRevision.requireNoOtherMajority(backup, InitialCluster.of(member.config()), target);
      }
      boolean raises = hasDataDir && (!hasBump || bump > 0);
      BackupRestore restore =
          new BackupRestore(backup, target)
              .restoringUsers(restoresUsers)
              .expiringLeases(expiresLeases || raises)
              .onProgress(new ProgressLines(context.err));
      if (snapshotFile != null) {
        report(context, json, restore.intoSnapshotFile(snapshotFile), 0);
        return;
      }
      InitialCluster cluster = InitialCluster.of(member.config());
      AtomicLong added = new AtomicLong(bump);
      Restored restored =
          (takeOver ? restore.takingOver() : restore.asCopy())
              .withUniqueToken()
              .intoDataDir(
                  member.config(),
                  point -> {
                    if (!hasBump) {
                      added.set(newRevision(backup, cluster, point) - point.revision());
                    }
                    return added.get();
                  });
      report(context, json, restored, added.get());
    } catch (StartException e) {
      throw NewMemberFlags.refused(e);
    }
  }

  private long newRevision(Backup backup, InitialCluster cluster, BackupPoint point)
      throws IOException {
    long nowMillis = InstantSource.system().millis();
    return takeOver
        ? RestoreRevision.ofTakeOver(backup, cluster, point, nowMillis)
        : RestoreRevision.ofCopy(backup, cluster, point, nowMillis);
  }

  /// Returns null for the newest state.
  private @Nullable RestoreTarget askedTarget() {
    if (time == null) {
      return revision == 0
          ? null
          : new RestoreTarget(RestoreTarget.Unit.REVISION, revision, timeline);
    }
    Instant at =
        TimeFlag.parse("--time", time, InstantSource.system().instant(), ZoneId.systemDefault());
    return new RestoreTarget(RestoreTarget.Unit.TIME_MILLIS, at.toEpochMilli(), timeline);
  }

  /// @param added how much the revision has grown
  private void report(CommandContext context, boolean json, Restored restored, long added) {
    long newRevision = restored.point().revision() + added;
    if (json) {
      JsonObject result = RestoreOutput.json(restored);
      result.addProperty("newRevision", newRevision);
      context.out.print(result + "\n");
      return;
    }
    context.out.print(RestoreOutput.describe(restored));
    if (restored.beyond() != null && !restoresUsers) {
      context.out.print("Users, roles and passwords are the backup's newest.\n");
    }
    if (added > 0) {
      context.out.print("The revision is raised to " + newRevision + ", and marked compacted.\n");
    }
    if (hasDataDir) {
      context.out.print(
          takeOver
              ? "The take-over is recorded. Members of the old cluster exit when they read it in the backup, and stay out.\n"
              : "This is a copy. To back it up, give it a --backup-url of its own.\n");
    }
  }
}
