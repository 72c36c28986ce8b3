package dev.etcdj.client.blocking;

import com.google.protobuf.ByteString;
import dev.etcdj.client.auth.Auth;
import dev.etcdj.client.cluster.Cluster;
import dev.etcdj.client.concurrency.Election;
import dev.etcdj.client.concurrency.LeaderWatch;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Mutex;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.lease.Lease;
import dev.etcdj.client.maintenance.Maintenance;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.PrefixCache;
import dev.etcdj.client.watch.Watch;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.Watcher;
import java.util.List;
import java.util.function.Consumer;

/// The client's APIs with blocking methods, suitable for virtual threads.
///
/// A method throws `EtcdException`, or its subclass `UnknownOutcomeException` if a write may have
/// been applied. An interrupt ends the wait with `InterruptedException`; the outcome of a write is
/// then also unknown.
///
/// ```java
/// BlockingClient etcd = client.blocking();
/// etcd.kv().put(PutRequest.of(key, value).withLease(etcd.lease().grant(30).id()));
/// ```
///
/// Thread: safe, but do not call it from a callback of the client's futures.
public final class BlockingClient {
  private final Kv kv;
  private final Watch watch;
  private final Lease lease;
  private final Cluster cluster;
  private final Maintenance maintenance;
  private final Auth auth;

  /// Creates the blocking API. Applications use `Client.blocking`.
  public BlockingClient(
      Kv kv, Watch watch, Lease lease, Cluster cluster, Maintenance maintenance, Auth auth) {
    this.kv = kv;
    this.watch = watch;
    this.lease = lease;
    this.cluster = cluster;
    this.maintenance = maintenance;
    this.auth = auth;
  }

  /// Keys and values.
  public BlockingKv kv() {
    return new BlockingKv(kv);
  }

  /// Leases.
  public BlockingLease lease() {
    return new BlockingLease(lease);
  }

  /// Members.
  public BlockingCluster cluster() {
    return new BlockingCluster(cluster);
  }

  /// Status, alarms, defragmentation and backups.
  public BlockingMaintenance maintenance() {
    return new BlockingMaintenance(maintenance);
  }

  /// Users and roles.
  public BlockingAuth auth() {
    return new BlockingAuth(auth);
  }

  /// Starts a watch, to be read with [Watcher#take].
  public Watcher watch(WatchRequest request) {
    return watch.start(request);
  }

  /// Waits for [Watch#cache].
  public PrefixCache cache(ByteString prefix, Consumer<List<Event>> listener)
      throws InterruptedException {
    return Futures.await(watch.cache(prefix, listener));
  }

  /// Opens a session for locks and elections; see `Client.session`.
  public LeaseSession session(long ttlSeconds) throws InterruptedException {
    return Futures.await(LeaseSession.open(kv, watch, lease, ttlSeconds));
  }

  /// Returns the lock `name`, in the namespace of `session`.
  public BlockingMutex mutex(LeaseSession session, String name) {
    return new BlockingMutex(new Mutex(session, name));
  }

  /// Returns the election `name`, in the namespace of `session`.
  public BlockingElection election(LeaseSession session, String name) {
    return new BlockingElection(new Election(session, name));
  }

  /// Watches the leader of the election `name`; read it with [LeaderWatch#take].
  public LeaderWatch leaders(String name) {
    return new LeaderWatch(kv, watch, name);
  }
}
