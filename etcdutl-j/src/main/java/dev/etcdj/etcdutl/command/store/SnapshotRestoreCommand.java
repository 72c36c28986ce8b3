package dev.etcdj.etcdutl.command.store;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.ExpireLeasesFlag;
import dev.etcdj.etcdutl.command.NewMemberFlags;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.etcdutl.offline.BackupStatus;
import dev.etcdj.etcdutl.offline.Restore;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.durable.StartException;
import java.io.Console;
import java.nio.file.Path;
import java.time.InstantSource;

/// `snapshot restore`: turns its flags into a member's settings, and runs a [Restore].
public final class SnapshotRestoreCommand {
  public static final OfflineCommand COMMAND =
      OfflineCommand.of(
              "snapshot restore",
              "<filename> --data-dir {output dir} [options] [flags]",
              "Restores an etcd member snapshot to an etcd directory",
              SnapshotRestoreCommand::run)
          .with(NewMemberFlags.FLAGS)
          .with(ExpireLeasesFlag.FLAG)
          .with(
              // A setting of bbolt. It has no effect here.
              Flag.unsigned(
                  "initial-memory-map-size",
                  10L << 30,
                  "Initial memory map size of the database in bytes. It uses the default value if not"
                      + " defined or defined to 0"),
              Flag.bool(
                  "skip-hash-check",
                  "Ignore snapshot integrity hash value (required if copied from data directory)"),
              Flag.bool(
                  "raise-revision",
                  "Raise the revision and expire the leases as every recovery does, and use a new cluster ID; for a cluster of one, which the others join"));

  private SnapshotRestoreCommand() {}

  private static void run(Arguments line, CommandContext context) throws Exception {
    Failure.require(line.size() == 1, "snapshot restore requires exactly one argument");
    Path backup = Path.of(line.only());
    NewMemberFlags member = new NewMemberFlags(line);
    long bump = member.bump();
    ServerConfig config = member.config();
    boolean raisesRevision = line.is("raise-revision");
    Failure.require(
        !raisesRevision || (bump == 0 && config.cluster().initialMembers().size() <= 1),
        "--raise-revision excludes --bump-revision, and needs an --initial-cluster of one member");
    try (StoreLock _ = context.lock(backup)) {
      if (raisesRevision) {
        long revision = BackupStatus.of(backup).revision();
        long raised = RecoveryRevision.above(revision, InstantSource.system().millis());
        bump = raised - revision;
        config = member.config("-" + raised);
      }
      new Restore(config, backup, bump)
          .expiringLeases(raisesRevision || ExpireLeasesFlag.isSet(line))
          .onProgress(progress())
          .run(!line.is("skip-hash-check"));
    } catch (StartException e) {
      throw NewMemberFlags.refused(e);
    }
  }

  /// Shows progress on a terminal only. The next log line overwrites it.
  private static Restore.Progress progress() {
    Console terminal = System.console();
    if (terminal == null || !terminal.isTerminal()) {
      return (_, _) -> {};
    }
    return (bytes, total) ->
        terminal.printf("restored %d of about %d MiB\r", bytes >> 20, total >> 20);
  }
}
