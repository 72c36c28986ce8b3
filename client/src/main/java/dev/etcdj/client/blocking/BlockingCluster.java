package dev.etcdj.client.blocking;

import dev.etcdj.client.cluster.Cluster;
import dev.etcdj.client.cluster.MemberAddResponse;
import dev.etcdj.client.cluster.MemberListResponse;
import dev.etcdj.client.transport.Futures;
import java.util.List;

/// [Cluster] with blocking methods. [BlockingClient] describes their errors.
///
/// ```java
/// List<ClusterMember> members = client.blocking().cluster().members(false).members();
/// ```
///
/// Thread: safe.
public final class BlockingCluster {
  private final Cluster cluster;

  BlockingCluster(Cluster cluster) {
    this.cluster = cluster;
  }

  /// Waits for [Cluster#members(boolean)].
  public MemberListResponse members(boolean serializable) throws InterruptedException {
    return Futures.await(cluster.members(serializable));
  }

  /// Waits for [Cluster#add(List, boolean)].
  public MemberAddResponse add(List<String> peerUrls, boolean learner) throws InterruptedException {
    return Futures.await(cluster.add(peerUrls, learner));
  }

  /// Waits for [Cluster#remove(long)].
  public MemberListResponse remove(long id) throws InterruptedException {
    return Futures.await(cluster.remove(id));
  }

  /// Waits for [Cluster#update(long, List)].
  public MemberListResponse update(long id, List<String> peerUrls) throws InterruptedException {
    return Futures.await(cluster.update(id, peerUrls));
  }

  /// Waits for [Cluster#promote(long)].
  public MemberListResponse promote(long id) throws InterruptedException {
    return Futures.await(cluster.promote(id));
  }
}
