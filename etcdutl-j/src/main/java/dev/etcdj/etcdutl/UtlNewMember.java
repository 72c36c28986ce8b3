package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import java.nio.file.Path;
import java.util.List;

/// The flags of a restore that describe the new member and its cluster.
final class UtlNewMember {
  static final List<Flag> FLAGS =
      List.of(
          Flag.unsigned(
              "bump-revision", 0, "How much to increase the latest revision after restore"),
          Flag.text("data-dir", "", "Path to the output data directory"),
          Flag.text(
              "initial-advertise-peer-urls",
              "http://localhost:2380",
              "List of this member's peer URLs to advertise to the rest of the cluster"),
          Flag.text(
              "initial-cluster",
              "default=http://localhost:2380",
              "Initial cluster configuration for restore bootstrap"),
          Flag.text(
              "initial-cluster-token",
              "etcd-cluster",
              "Initial cluster token for the etcd cluster during restore bootstrap"),
          Flag.bool(
              "mark-compacted",
              "Mark the latest revision after restore as the point of scheduled compaction"
                  + " (required if --bump-revision > 0, disallowed otherwise)"),
          Flag.text("name", "default", "Human-readable name for this member"),
          Flag.text("wal-dir", "", UtlCommands.WAL_DIR));

  final long bump;
  final Path dataDir;
  final String peerUrls;
  final String initialCluster;
  String token;
  final boolean markCompacted;
  final String name;
  final Path walDir;

  UtlNewMember(Arguments line) {
    bump = line.number("bump-revision");
    dataDir = line.path("data-dir");
    peerUrls = line.text("initial-advertise-peer-urls");
    initialCluster = line.text("initial-cluster");
    token = line.text("initial-cluster-token");
    markCompacted = line.is("mark-compacted");
    name = line.text("name");
    walDir = line.path("wal-dir");
  }

  /// How much the revision grows.
  long bump() {
    if (bump > 0 != markCompacted) {
      throw new Failure(Failure.BAD_ARGS, "--mark-compacted required if --revision-bump > 0");
    }
    return bump;
  }

  ServerConfig config() {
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
  static Failure refused(Exception why) {
    return new Failure(
        Failure.ERROR,
        String.valueOf(why.getMessage()).replaceFirst("^error setting up initial cluster: ", ""));
  }
}
