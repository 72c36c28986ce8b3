package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.offline.BackupStatus;
import dev.etcdj.etcdutl.offline.Restore;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.durable.StartException;
import java.io.Console;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;

/// `snapshot restore`: turns its flags into a member's settings, and runs a [Restore].
final class UtlRestore implements UtlCommand {
  static final UtlSpec SPEC =
      UtlSpec.of(
              "snapshot restore",
              "<filename> --data-dir {output dir} [options] [flags]",
              "Restores an etcd member snapshot to an etcd directory",
              UtlRestore::new)
          .with(UtlNewMember.FLAGS)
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
                  "Raise the revision as every recovery does, and use a new cluster ID; for a cluster of one, which the others join"));

  private final List<Path> files;
  private final UtlNewMember member;
  private final boolean skipHashCheck;
  private final boolean raisesRevision;
  private final boolean expiresLeases;

  UtlRestore(Arguments line) {
    files = line.positional().stream().map(Path::of).toList();
    member = new UtlNewMember(line);
    skipHashCheck = line.is("skip-hash-check");
    raisesRevision = line.is("raise-revision");
    expiresLeases = ExpireLeasesFlag.isSet(line);
  }

  @Override
  public void run(UtlRoot root) throws Exception {
    Path backup = UtlCommands.onlyFile("snapshot restore", files);
    long bump = member.bump();
    ServerConfig config = member.config();
    if (raisesRevision && (bump > 0 || config.cluster().initialMembers().size() > 1)) {
      throw new Failure(
          Failure.BAD_ARGS,
          "--raise-revision excludes --bump-revision, and needs an --initial-cluster of one member");
    }
    try (StoreLock _ = root.lock(backup)) {
      if (raisesRevision) {
        long revision = BackupStatus.of(backup).revision();
        long raised = RecoveryRevision.above(revision, InstantSource.system().millis());
        bump = raised - revision;
        member.token += "-" + raised;
        config = member.config();
      }
      new Restore(config, backup, bump)
          .expiringLeases(expiresLeases)
          .onProgress(progress())
          .run(!skipHashCheck);
    } catch (StartException e) {
      throw UtlNewMember.refused(e);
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
