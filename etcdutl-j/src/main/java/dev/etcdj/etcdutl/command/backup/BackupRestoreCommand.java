package dev.etcdj.etcdutl.command.backup;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.text.SafeText;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.ExpireLeasesFlag;
import dev.etcdj.etcdutl.command.NewMemberFlags;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.backup.archive.LaterAuthChanges;
import dev.etcdj.server.backup.archive.RestorePlan.Restored;
import dev.etcdj.server.backup.archive.RestoreRevision;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.RecoveryRevision;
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
              "--backup-url {url} (--data-dir {dir} | --snapshot-file {file}) [flags]",
              "Restores a state of a backup to a snapshot file, or to a data directory with a raised revision",
              (line, context) -> new BackupRestoreCommand(line).run(context))
          .with(BackupLocation.FLAGS)
          .with(NewMemberFlags.FLAGS)
          .with(ExpireLeasesFlag.FLAG)
          .with(
              Flag.unsigned("revision", 0, "Revision to restore (default, or 0: the newest state)"),
              Flag.text(
                  "snapshot-file", "", "Path of a new snapshot file, which etcd's tools can read"),
              Flag.bool(
                  "take-over",
                  "Record in the backup that this cluster replaces the old one, whose members then exit; not for a drill"),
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
    boolean isAlone = toFile || member.config().cluster().initialMembers().size() == 1;
    Failure.require(
        isAlone || time == null || !TimeFlag.isRelative(time),
        "a duration or a time of day could give each member another state: give --time a date, such as the output"
            + " of `date -d '10 minutes ago'`");
    RestoreTarget asked = askedTarget();
    try (Backup backup = location.open()) {
      RestoreTarget ofPeers =
          asked != null || toFile || hasBump
              ? null
              : RestoreRevision.ofMajority(backup, InitialCluster.of(member.config()));
      if (ofPeers != null) {
        context.err.print(
            "Most members of --initial-cluster are restored already. This one gets the same state, and the later writes from them.\n");
      }
      RestoreTarget target =
          asked != null ? asked : ofPeers != null ? ofPeers : location.newest(backup);
      long highest = BackupRevisions.highest(backup);
      // A restore that keeps its revision is a copy, which does not replace the cluster.
      boolean isCopy = hasBump && bump == 0;
      BackupRestore restore =
          new BackupRestore(backup, target)
              .takingOver(!isCopy)
              .expiringLeases(expiresLeases)
              .onProgress(new ProgressLines(context.err));
      if (toFile || hasBump) {
        Restored restored =
            snapshotFile != null
                ? restore.intoSnapshotFile(snapshotFile)
                : restore.intoDataDir(member.config(), _ -> bump);
        long newRevision = restored.point().revision() + bump;
        report(context, json, restored, newRevision);
        warnOfUsers(context, backup, restored);
        warnOfReuse(context, restored.point().revision(), newRevision, highest);
      } else {
        InitialCluster cluster = InitialCluster.of(member.config());
        boolean reserves =
            RestoreRevision.mayReserve(
                ServerConfig.builder().backup(at -> at.url(location.url())).build().backup());
        Failure.require(
            reserves || !takeOver,
            "run --take-over as the owner of the backup directory, or the members cannot read its record");
        AtomicLong raised = new AtomicLong();
        Restored restored =
            restore
                .withUniqueToken()
                .fencing(takeOver)
                .intoDataDir(
                    member.config(),
                    point -> {
                      long nowMillis = InstantSource.system().millis();
                      raised.set(
                          RestoreRevision.choose(backup, cluster, point, nowMillis, reserves));
                      return raised.get() - point.revision();
                    });
        report(context, json, restored, raised.get());
        warnOfUsers(context, backup, restored);
      }
    } catch (StartException e) {
      throw NewMemberFlags.refused(e);
    }
  }

  /// Returns null for the newest state.
  private @Nullable RestoreTarget askedTarget() {
    if (time == null) {
      return revision == 0
          ? null
          : new RestoreTarget(RestoreTarget.Unit.REVISION, revision, timeline);
    }
    Instant at = TimeFlag.parse(time, InstantSource.system().instant(), ZoneId.systemDefault());
    return new RestoreTarget(RestoreTarget.Unit.TIME_MILLIS, at.toEpochMilli(), timeline);
  }

  /// @param newRevision at which a cluster begins on the result
  private void report(CommandContext context, boolean json, Restored restored, long newRevision) {
    long restoredRevision = restored.point().revision();
    if (json) {
      JsonObject result = RestoreOutput.json(restored);
      result.addProperty("newRevision", newRevision);
      context.out.print(result + "\n");
    } else {
      context.out.print(RestoreOutput.describe(restored));
      if (newRevision > restoredRevision) {
        context.out.print("The revision is raised to " + newRevision + ", and marked compacted.\n");
        context.out.print(
            takeOver
                ? "The take-over is recorded. Members of the old cluster exit when they read it in the backup, and stay out.\n"
                : "Started with this --backup-url, the member takes the backup over within seconds, unless the old cluster still runs.\n"
                    + "Without --take-over, nothing keeps the old cluster from serving if it returns.\n");
      }
    }
  }

  /// The restore is complete by now, so a failure here is only a warning.
  private static void warnOfUsers(CommandContext context, Backup backup, Restored restored) {
    BackupPoint beyond = restored.beyond();
    if (beyond == null) {
      return;
    }
    context.out.flush();
    try {
      LaterAuthChanges later =
          LaterAuthChanges.after(backup, restored.point(), new ProgressLines(context.err));
      if (!later.commands().isEmpty()) {
        context.err.print(
            "Warning: this state lacks these later requests to change users and roles:\n");
        later.commands().forEach(command -> context.err.print("  " + SafeText.of(command) + "\n"));
      }
      if (later.commands().contains(LaterAuthChanges.ENABLE)) {
        context.err.print(
            "Warning: authentication may be off in this state. Run `etcdctl-j auth status` before clients can connect.\n");
      }
      if (!later.isComplete() || beyond.timeline() != restored.point().timeline()) {
        context.err.print(
            "Warning: not all later changes to users and roles are known. Check them after the start.\n");
      }
    } catch (IOException e) {
      context.err.print(
          "Warning: cannot read the later changes to users and roles: " + e.getMessage() + "\n");
    }
  }

  /// @param highest the highest revision that the backup knows of
  private void warnOfReuse(
      CommandContext context, long restoredRevision, long newRevision, long highest) {
    if (newRevision <= highest) {
      context.err.print(
          "Warning: clients may have seen revision %s or later, which a cluster on this state uses again; %s\n"
              .formatted(
                  highest,
                  snapshotFile == null
                      ? "without --bump-revision it would not"
                      : "give `snapshot restore` --mark-compacted --bump-revision "
                          + (RecoveryRevision.above(highest, InstantSource.system().millis())
                              - restoredRevision)));
    }
  }
}
