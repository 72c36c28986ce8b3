package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.text.SafeText;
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
final class UtlBackupRestore implements UtlCommand {
  static final UtlSpec SPEC =
      UtlSpec.of(
              "backup restore",
              "--backup-url {url} (--data-dir {dir} | --snapshot-file {file}) [flags]",
              "Restores a state of a backup to a snapshot file, or to a data directory with a raised revision",
              UtlBackupRestore::new)
          .with(UtlBackup.Location.FLAGS)
          .with(UtlNewMember.FLAGS)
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

  private final UtlBackup.Location location;
  private final UtlNewMember member;
  private final long revision;
  private final Path snapshotFile;
  private final @Nullable String time;
  private final long timeline;
  private final boolean hasBump;
  private final boolean expiresLeases;
  private final boolean takeOver;

  UtlBackupRestore(Arguments line) {
    location = new UtlBackup.Location(line, line.positional());
    member = new UtlNewMember(line);
    revision = line.number("revision");
    snapshotFile = line.path("snapshot-file");
    time = line.has("time") ? line.text("time") : null;
    hasBump = line.has("bump-revision");
    expiresLeases = ExpireLeasesFlag.isSet(line);
    takeOver = line.is("take-over");
    timeline = line.number("timeline");
  }

  @Override
  public void run(UtlRoot root) throws ConfigException, IOException {
    boolean json = UtlBackup.isJson(root);
    boolean toFile = !snapshotFile.equals(UtlCommands.NO_PATH);
    require(
        toFile == member.dataDir.equals(UtlCommands.NO_PATH),
        "give either --data-dir or --snapshot-file");
    require(revision == 0 || time == null, "give either --revision or --time, not both");
    require(timeline == 0 || revision > 0 || time != null, "--timeline needs --revision or --time");
    long bump = member.bump();
    require(!toFile || bump == 0, "--bump-revision needs --data-dir");
    require(
        !takeOver || !(toFile || hasBump), "--take-over needs --data-dir, and no --bump-revision");
    boolean isAlone = toFile || member.config().cluster().initialMembers().size() == 1;
    require(
        isAlone || time == null || !UtlBackupTime.isRelative(time),
        "a duration or a time of day could give each member another state: give --time a date, such as the output"
            + " of `date -d '10 minutes ago'`");
    RestoreTarget asked = askedTarget();
    try (Backup backup = location.open()) {
      RestoreTarget ofPeers =
          asked != null || toFile || hasBump
              ? null
              : RestoreRevision.ofMajority(backup, InitialCluster.of(member.config()));
      if (ofPeers != null) {
        root.err.print(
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
              .onProgress(UtlBackup.progress(root));
      if (toFile || hasBump) {
        Restored restored =
            toFile
                ? restore.intoSnapshotFile(snapshotFile)
                : restore.intoDataDir(member.config(), _ -> bump);
        long newRevision = restored.point().revision() + bump;
        report(root, json, restored, newRevision);
        warnOfUsers(root, backup, restored);
        warnOfReuse(root, restored.point().revision(), newRevision, highest);
      } else {
        InitialCluster cluster = InitialCluster.of(member.config());
        boolean reserves =
            RestoreRevision.mayReserve(
                ServerConfig.builder().backup(at -> at.url(location.url)).build().backup());
        require(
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
        report(root, json, restored, raised.get());
        warnOfUsers(root, backup, restored);
      }
    } catch (StartException e) {
      throw UtlNewMember.refused(e);
    }
  }

  /// Returns null for the newest state.
  private @Nullable RestoreTarget askedTarget() {
    if (time == null) {
      return revision == 0
          ? null
          : new RestoreTarget(RestoreTarget.Unit.REVISION, revision, timeline);
    }
    Instant at =
        UtlBackupTime.parse(time, InstantSource.system().instant(), ZoneId.systemDefault());
    return new RestoreTarget(RestoreTarget.Unit.TIME_MILLIS, at.toEpochMilli(), timeline);
  }

  /// @param newRevision at which a cluster begins on the result
  private void report(UtlRoot root, boolean json, Restored restored, long newRevision) {
    long restoredRevision = restored.point().revision();
    if (json) {
      root.out.print(
          "{%s,\"newRevision\":%s}\n".formatted(UtlBackup.jsonFields(restored), newRevision));
    } else {
      root.out.print(UtlBackup.describe(restored));
      if (newRevision > restoredRevision) {
        root.out.print("The revision is raised to " + newRevision + ", and marked compacted.\n");
        root.out.print(
            takeOver
                ? "The take-over is recorded. Members of the old cluster exit when they read it in the backup, and stay out.\n"
                : "Started with this --backup-url, the member takes the backup over within seconds, unless the old cluster still runs.\n"
                    + "Without --take-over, nothing keeps the old cluster from serving if it returns.\n");
      }
    }
  }

  /// The restore is complete by now, so a failure here is only a warning.
  private static void warnOfUsers(UtlRoot root, Backup backup, Restored restored) {
    BackupPoint beyond = restored.beyond();
    if (beyond == null) {
      return;
    }
    root.out.flush();
    try {
      LaterAuthChanges later =
          LaterAuthChanges.after(backup, restored.point(), UtlBackup.progress(root));
      if (!later.commands().isEmpty()) {
        root.err.print(
            "Warning: this state lacks these later requests to change users and roles:\n");
        later.commands().forEach(command -> root.err.print("  " + SafeText.of(command) + "\n"));
      }
      if (later.commands().contains(LaterAuthChanges.ENABLE)) {
        root.err.print(
            "Warning: authentication may be off in this state. Run `etcdctl-j auth status` before clients can connect.\n");
      }
      if (!later.isComplete() || beyond.timeline() != restored.point().timeline()) {
        root.err.print(
            "Warning: not all later changes to users and roles are known. Check them after the start.\n");
      }
    } catch (IOException e) {
      root.err.print(
          "Warning: cannot read the later changes to users and roles: " + e.getMessage() + "\n");
    }
  }

  /// @param highest the highest revision that the backup knows of
  private void warnOfReuse(UtlRoot root, long restoredRevision, long newRevision, long highest) {
    if (newRevision <= highest) {
      root.err.print(
          "Warning: clients may have seen revision %s or later, which a cluster on this state uses again; %s\n"
              .formatted(
                  highest,
                  snapshotFile.equals(UtlCommands.NO_PATH)
                      ? "without --bump-revision it would not"
                      : "give `snapshot restore` --mark-compacted --bump-revision "
                          + (RecoveryRevision.above(highest, InstantSource.system().millis())
                              - restoredRevision)));
    }
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Failure(Failure.BAD_ARGS, otherwise);
    }
  }
}
