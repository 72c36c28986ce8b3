package dev.etcdj.client.lease;

import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A key that exists while this process runs and reaches the cluster. When its lease is lost, the
/// registration grants a new one and puts the key back.
///
/// Each renewal also puts the key back if it was deleted. A value that another client has written
/// stays until the lease is lost.
///
/// ```java
/// try (KeyRegistration registration = client.lease().register(key, address, 10).join()) {
///   serve();
/// }
/// ```
///
/// Thread: safe. The current lease belongs to one event loop.
public final class KeyRegistration implements AutoCloseable {
  private static final long RETRY_MILLIS = 500;

  private final Calls calls;
  private final Lease leases;
  private final PutRequest put;
  private final long ttlSeconds;
  private final ScheduledExecutorService loop;
  private final CompletableFuture<KeyRegistration> opened = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /// Completes when the last lease has been revoked, or the attempt has failed.
  private final CompletableFuture<Boolean> released;

  private @Nullable KeepAlive lease;

  /// The lease of the last successful put. The thread that renews leases reads it.
  private volatile long registeredLeaseId;

  KeyRegistration(Calls calls, Lease leases, PutRequest put, long ttlSeconds) {
    this.calls = calls;
    this.leases = leases;
    this.put = put;
    this.ttlSeconds = ttlSeconds;
    this.loop = calls.transport().scheduler();
    this.released =
        ended
            .exceptionally(error -> null)
            .thenComposeAsync(closed -> revoke(), loop)
            .handle((revoked, error) -> error == null);
  }

  CompletableFuture<KeyRegistration> open() {
    loop.execute(this::register);
    return Futures.acquire(opened, Function.identity(), abandoned -> ended.complete(null));
  }

  /// Returns a new future that completes when the registration or its client is closed. It fails if
  /// the key cannot be put back for a lasting reason, such as a missing permission.
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  /// Revokes the lease, which deletes the key, and waits for the response. If that fails or is
  /// interrupted, the lease expires instead.
  @Override
  public void close() {
    ended.complete(null);
    try {
      Futures.await(released.copy());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Revokes the old lease first. A put that arrives late could otherwise attach the key to that
  /// lease again, and the key would expire with it.
  private void register() {
    if (ended.isDone()) {
      return;
    }
    var unused =
        revoke()
            .thenCompose(
                revoked ->
                    leases.grantAndKeepAlive(ttlSeconds, renewal -> putIfMissing(renewal.id())))
            .thenComposeAsync(this::putUntilLost, loop)
            .whenCompleteAsync((lost, error) -> retry(error), loop);
  }

  private CompletableFuture<Void> putUntilLost(KeepAlive granted) {
    lease = granted;
    if (ended.isDone()) {
      return revoke();
    }
    return new Kv(calls)
        .put(put.withLease(granted.id()))
        .thenCompose(
            response -> {
              registeredLeaseId = granted.id();
              opened.complete(this);
              return granted.ended().thenAccept(why -> {});
            });
  }

  /// The next renewal makes up for a failure. The read comes first, because it writes no log entry.
  private void putIfMissing(long leaseId) {
    if (leaseId != registeredLeaseId) {
      return;
    }
    Kv kv = new Kv(calls);
    Compare absent = Compare.key(put.key(), Compare.Relation.EQUAL, new Compare.Version(0));
    var unused =
        kv.get(put.key())
            .thenAccept(
                found -> {
                  if (found.kvs().isEmpty()) {
                    var unusedPut =
                        kv.txn(
                            new TxnRequest(
                                List.of(absent), List.of(put.withLease(leaseId)), List.of()));
                  }
                });
  }

  private void retry(@Nullable Throwable error) {
    if (error != null
        && !(opened.isDone()
            && (Errors.isTransient(error) || Errors.is(error, RpcError.LEASE_NOT_FOUND)))) {
      ended.completeExceptionally(error);
      opened.completeExceptionally(error);
    } else if (calls.transport().closed()) {
      ended.complete(null);
    } else {
      var unused =
          loop.schedule(this::register, error == null ? 0 : RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /// The revocation is repeatable, because the server does not choose a lease ID twice.
  private CompletableFuture<Void> revoke() {
    if (lease == null) {
      return CompletableFuture.completedFuture(null);
    }
    lease.close();
    return leases
        .revoke(lease.id())
        .handle(
            (revoked, error) -> {
              if (error != null && !Errors.is(error, RpcError.LEASE_NOT_FOUND)) {
                throw Errors.of(error);
              }
              return null;
            });
  }
}
