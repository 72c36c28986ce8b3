package dev.etcdj.etcdutl;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import java.nio.file.Path;
import picocli.CommandLine.Option;

/// The flags of a restore that describe the new member and its cluster.
final class UtlNewMember {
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

  @Option(names = "--wal-dir", paramLabel = "string", description = UtlCommands.WAL_DIR)
  Path walDir = UtlCommands.NO_PATH;

  /// How much the revision grows.
  long bump() throws UtlFailure {
    if (bump > 0 != markCompacted) {
      throw new UtlFailure(
          UtlFailure.BAD_ARGUMENTS, "--mark-compacted required if --revision-bump > 0");
    }
    return bump;
  }

  ServerConfig config() throws UtlFailure {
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
  static UtlFailure refused(Exception why) {
    return new UtlFailure(
        UtlFailure.ERROR,
        String.valueOf(why.getMessage()).replaceFirst("^error setting up initial cluster: ", ""));
  }
}
