package dev.etcdj.etcdutl;

import dev.etcdj.etcdutl.offline.Restore;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.StartException;
import java.io.Console;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `snapshot restore`: turns its flags into a member's settings, and runs a [Restore].
@Command(
    name = "restore",
    customSynopsis = "<filename> --data-dir {output dir} [options] [flags]",
    description = "Restores an etcd member snapshot to an etcd directory")
final class UtlRestore implements UtlCommand {
  @Parameters List<Path> files = new ArrayList<>();

  @Option(
      names = "--bump-revision",
      paramLabel = "uint",
      converter = UtlValues.Unsigned.class,
      description = "How much to increase the latest revision after restore")
  long bump;

  @Option(
      names = "--data-dir",
      paramLabel = "string",
      description = "Path to the output data directory")
  Path dataDir = UtlCommands.NO_PATH;

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "string",
      defaultValue = "http://localhost:2380",
      description = "List of this member's peer URLs to advertise to the rest of the cluster")
  String peerUrls = "";

  @Option(
      names = "--initial-cluster",
      paramLabel = "string",
      defaultValue = "default=http://localhost:2380",
      description = "Initial cluster configuration for restore bootstrap")
  String initialCluster = "";

  @Option(
      names = "--initial-cluster-token",
      paramLabel = "string",
      defaultValue = "etcd-cluster",
      description = "Initial cluster token for the etcd cluster during restore bootstrap")
  String token = "";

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
      names = "--mark-compacted",
      description =
          "Mark the latest revision after restore as the point of scheduled compaction"
              + " (required if --bump-revision > 0, disallowed otherwise)")
  boolean markCompacted;

  @Option(
      names = "--name",
      paramLabel = "string",
      defaultValue = "default",
      description = "Human-readable name for this member")
  String name = "";

  @Option(
      names = "--skip-hash-check",
      description = "Ignore snapshot integrity hash value (required if copied from data directory)")
  boolean skipHashCheck;

  @Option(names = "--wal-dir", paramLabel = "string", description = UtlCommands.WAL_DIR)
  Path walDir = UtlCommands.NO_PATH;

  @Override
  public void run(UtlRoot root) throws Exception {
    Path backup = UtlCommands.onlyFile("snapshot restore", files);
    if (bump > 0 != markCompacted) {
      throw new UtlFailure(
          UtlFailure.BAD_ARGUMENTS, "--mark-compacted required if --revision-bump > 0");
    }
    ServerConfig member = member();
    try (StoreLock _ = root.lock(backup)) {
      new Restore(member, backup, bump).onProgress(progress()).run(!skipHashCheck);
    } catch (StartException e) {
      throw refused(e);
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

  private ServerConfig member() throws UtlFailure {
    Path data = dataDir.equals(UtlCommands.NO_PATH) ? Path.of(name + ".etcd") : dataDir;
    try {
      return ServerConfig.builder()
          .identity(identity -> identity.name(name).advertisePeerUrls(Urls.parseList(peerUrls)))
          .cluster(cluster -> cluster.initialMembers(initialCluster).token(token))
          .storage(storage -> storage.dataDir(data).walDir(UtlCommands.orNull(walDir)))
          .build();
    } catch (ConfigException | IllegalArgumentException e) {
      throw refused(e);
    }
  }

  /// etcdutl prints a member's message without its prefix.
  private static UtlFailure refused(Exception why) {
    return new UtlFailure(
        UtlFailure.ERROR,
        String.valueOf(why.getMessage()).replaceFirst("^error setting up initial cluster: ", ""));
  }
}
