package dev.etcdj.client.lease;

import java.util.concurrent.CompletableFuture;

/// A lease that is being kept alive; closing it stops the renewals and leaves the lease to expire.
///
/// ```java
/// KeepAlive alive = client.lease().keepAlive(leaseId, renewal -> {});
/// alive.ended().thenAccept(why -> stopServing());
/// ```
public interface KeepAlive extends AutoCloseable {
  /// Why renewals ended.
  enum End {
    /// The lease has expired or was revoked, or the key of a lock that its session held is gone.
    GONE,
    /// No renewal succeeded for a whole TTL, so the lease has expired or is about to.
    LOST,
    /// The handle or the client was closed.
    CLOSED
  }

  /// Returns the lease ID.
  long id();

  /// Completes when renewals end, never exceptionally; on an event loop. Callers share the future,
  /// so it cannot be cancelled, and `orTimeout` returns a copy.
  CompletableFuture<End> ended();

  @Override
  void close();
}
