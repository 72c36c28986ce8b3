package dev.etcdj.client.concurrency;

import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.lease.Lease;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.watch.Watch;
import java.util.concurrent.CompletableFuture;

/// A lease that is kept alive while this process runs. Locks and election candidacies are attached
/// to it.
///
/// ```java
/// try (LeaseSession session = client.session(10).join()) {
///   new Mutex(session, "locks/report").lock().join();
/// }
/// ```
///
/// Thread: safe.
public final class LeaseSession implements AutoCloseable {
  private final Kv kv;
  private final Watch watch;
  private final Lease lease;
  private final KeepAlive keepAlive;

  private LeaseSession(Kv kv, Watch watch, Lease lease, KeepAlive keepAlive) {
    this.kv = kv;
    this.watch = watch;
    this.lease = lease;
    this.keepAlive = keepAlive;
  }

  /// Opens a session. Applications use `Client.session`.
  public static CompletableFuture<LeaseSession> open(
      Kv kv, Watch watch, Lease lease, long ttlSeconds) {
    return Futures.acquire(
        lease.grantAndKeepAlive(ttlSeconds, renewed -> {}),
        keepAlive -> new LeaseSession(kv, watch, lease, keepAlive),
        LeaseSession::end);
  }

  /// Returns the lease ID.
  public long leaseId() {
    return keepAlive.id();
  }

  /// Completes when the lease has expired or is about to. Other sessions may then acquire this
  /// session's locks.
  public CompletableFuture<KeepAlive.End> ended() {
    return keepAlive.ended();
  }

  /// Revokes the lease, which releases all its locks and candidacies.
  public CompletableFuture<Void> end() {
    keepAlive.close();
    return lease.revoke(leaseId()).thenApply(revoked -> null);
  }

  /// Revokes the lease and waits for the response. If that fails or is interrupted, the lease
  /// expires instead.
  @Override
  public void close() {
    try {
      Futures.await(end().handle((result, error) -> this));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  Kv kv() {
    return kv;
  }

  Watch watch() {
    return watch;
  }
}
