package dev.etcdj.etcdutl;

import dev.etcdj.etcdutl.offline.BackupStatus;
import dev.etcdj.etcdutl.offline.Restore;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.durable.StartException;
import java.io.Console;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `snapshot restore`: turns its flags into a member's settings, and runs a [Restore].
@Command(
    name = "restore",
    customSynopsis = "<filename> --data-dir {output dir} [options] [flags]",
    description = "Restores an etcd member snapshot to an etcd directory")
final class UtlRestore implements UtlCommand {
  @Parameters List<Path> files = new ArrayList<>();
  @Mixin UtlNewMember member = new UtlNewMember();

  /// A setting of bbolt. It has no effect here.
  @Option(
      names = "--initial-memory-map-size",
      paramLabel = "uint",
      defaultValue = "10737418240",
      converter = UtlValues.Unsigned.class,
      description =
          "Initial memory map size of the database in bytes. It uses the default value if not"
              + " defined or defined to 0")
  long memoryMapBytes;

  @Option(
      names = "--skip-hash-check",
      description = "Ignore snapshot integrity hash value (required if copied from data directory)")
  boolean skipHashCheck;

  @Option(
      names = "--raise-revision",
      description =
          "Raise the revision as every recovery does, and use a new cluster ID; for a cluster of one, which the others join")
  boolean raisesRevision;

  @Override
  public void run(UtlRoot root) throws Exception {
    Path backup = UtlCommands.onlyFile("snapshot restore", files);
    long bump = member.bump();
    ServerConfig config = member.config();
    if (raisesRevision && (bump > 0 || config.cluster().initialMembers().size() > 1)) {
      throw new UtlFailure(
          UtlFailure.BAD_ARGUMENTS,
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
      new Restore(config, backup, bump).onProgress(progress()).run(!skipHashCheck);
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
