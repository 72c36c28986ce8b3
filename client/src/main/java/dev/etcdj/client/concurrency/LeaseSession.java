package dev.etcdj.client.concurrency;

import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.lease.Lease;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.watch.Watch;
import java.util.concurrent.CompletableFuture;

/// A lease that is kept alive as long as this process lives. Locks and candidacies hang on it.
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

  /// See `Client.session`.
  public static CompletableFuture<LeaseSession> open(
      Kv kv, Watch watch, Lease lease, long ttlSeconds) {
    return Futures.acquire(
        lease.grantAndKeepAlive(ttlSeconds, renewed -> {}),
        keepAlive -> new LeaseSession(kv, watch, lease, keepAlive),
        LeaseSession::end);
  }

  /// The lease.
  public long leaseId() {
    return keepAlive.id();
  }

  /// Completes when the lease is gone, or will be at once: from then on others may have what hung
  /// on it.
  public CompletableFuture<KeepAlive.End> ended() {
    return keepAlive.ended();
  }

  /// Gives up the lease and all that hangs on it.
  public CompletableFuture<Void> end() {
    keepAlive.close();
    return lease.revoke(leaseId()).thenApply(revoked -> null);
  }

  /// Ends the session and waits for it. If that fails or is interrupted, the lease expires.
  @Override
  public void close() {
    try {
      Futures.await(end().handle((_, _) -> this));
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
