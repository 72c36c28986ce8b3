package dev.etcdj.etcdutl.command;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import java.nio.file.Path;
import java.util.List;

/// The flags of a restore that describe the new member and its cluster.
public final class NewMemberFlags {
  public static final Flag WAL_DIR =
      Flag.text("wal-dir", "", "Path to the WAL directory (use --data-dir if none given)");

  public static final List<Flag> FLAGS =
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
          WAL_DIR);

  private final Arguments line;

  public NewMemberFlags(Arguments line) {
    this.line = line;
  }

  /// How much the revision grows.
  public long bump() {
    long bump = line.number("bump-revision");
    Failure.require(
        bump > 0 == line.is("mark-compacted"), "--mark-compacted required if --revision-bump > 0");
    return bump;
  }

  public ServerConfig config() {
    return config("");
  }

  /// @param tokenSuffix is added to the cluster's token, which gives the cluster another ID
  public ServerConfig config(String tokenSuffix) {
    String name = line.text("name");
    String peerUrls = line.text("initial-advertise-peer-urls");
    String token = line.text("initial-cluster-token") + tokenSuffix;
    Path data = line.text("data-dir").isEmpty() ? Path.of(name + ".etcd") : line.path("data-dir");
    try {
      return ServerConfig.builder()
          .identity(identity -> identity.name(name).advertisePeerUrls(Urls.parseList(peerUrls)))
          .cluster(cluster -> cluster.initialMembers(line.text("initial-cluster")).token(token))
          .storage(storage -> storage.dataDir(data).walDir(line.pathOrNull("wal-dir")))
          .build();
    } catch (ConfigException | IllegalArgumentException e) {
      throw refused(e);
    }
  }

  /// etcdutl prints a member's message without its prefix.
  public static Failure refused(Exception why) {
    return new Failure(
        Failure.ERROR,
        String.valueOf(why.getMessage()).replaceFirst("^error setting up initial cluster: ", ""));
  }
}
