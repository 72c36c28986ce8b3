package dev.etcdj.server.durable;

import dev.etcdj.core.membership.Member;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.wal.io.FileStore;
import java.io.IOException;
import java.util.List;

/// Keeps empty members from bootstrapping a second cluster beside a recovered member. With their
/// usual flags they are a majority of `--initial-cluster`, so both clusters would take writes.
public final class SecondClusterCheck {
  private static final String REMEDY =
      "To join the recovered member, run `etcdctl-j member add` there, and start this one with the settings that it prints";

  private SecondClusterCheck() {}

  /// For a member without a WAL.
  ///
  /// @throws StartException if it would bootstrap although it was replaced or removed, or with
  ///     others although its data was set aside
  public static void requireNothingSetAside(ServerConfig config, FileStore files)
      throws StartException {
    if (config.cluster().state() != ClusterConfig.State.NEW) {
      return;
    }
    DataDir dir = DataDir.of(config.storage());
    if (Fence.kept(files, dir) != null) {
      throw new StartException(
          "this member would form a second cluster: its cluster was replaced. %s. If that cluster is gone for good, run `%s`"
              .formatted(REMEDY, Fence.liftCommand(dir)));
    }
    if (files.exists(dir.removed())) {
      throw new StartException(
          "this member would form a second cluster: a cluster has removed it. %s. For a new, empty cluster, use another --data-dir"
              .formatted(REMEDY));
    }
    if (config.cluster().initialMembers().size() == 1) {
      return;
    }
    List<String> names;
    try {
      names = files.list(config.storage().dataDir());
    } catch (IOException _) {
      // Preparing the directory reports the cause.
      return;
    }
    if (names.stream().anyMatch(name -> name.matches("set-aside-\\d+"))) {
      throw new StartException(
          "this member would form a second cluster: its data was set aside. %s. For a new, empty cluster, use another --data-dir"
              .formatted(REMEDY));
    }
  }

  /// For a member that would bootstrap, although its backup has writes.
  public static StartException besideBackup() {
    return new StartException(
        "this member would form a second cluster: it has no data, but its backup has writes. Check --data-dir and its mount. If all members have lost their data, run `etcdutl-j backup restore --take-over` for one. %s. For a new, empty cluster, use another --backup-url"
            .formatted(REMEDY));
  }

  /// @param running the members of the cluster in which a listed peer runs
  /// @throws StartException if they are all listed, but fewer, and this member is not among them
  public static void requireNoPartRuns(InitialCluster listed, List<Member> running)
      throws StartException {
    List<String> urls =
        listed.members().stream().flatMap(member -> member.peerUrls().stream()).toList();
    if (!running.isEmpty()
        && running.size() < listed.members().size()
        && running.stream()
            .allMatch(member -> urls.containsAll(member.peerUrls()) && member.id() != listed.self())
        // A member that bootstraps has no client URLs until it has applied all of its peers.
        && running.stream().anyMatch(member -> !member.clientUrls().isEmpty())) {
      throw new StartException(
          "this member would form a second cluster: %s of --initial-cluster already run one without it. %s"
              .formatted(
                  running.stream().flatMap(member -> member.peerUrls().stream()).toList(), REMEDY));
    }
  }
}
