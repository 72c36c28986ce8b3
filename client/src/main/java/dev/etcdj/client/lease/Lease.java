package dev.etcdj.client.lease;

import com.google.protobuf.ByteString;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Retry;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseLeasesRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.LeaseStatus;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Leases. When a lease expires or is revoked, the keys attached to it are deleted.
///
/// ```java
/// client.lease().grant(30)
///     .thenCompose(lease -> client.kv().put(PutRequest.of(key, value).withLease(lease.id())));
/// ```
///
/// Thread: safe.
public final class Lease {
  private final Calls calls;
  private final KeepAlives keepAlives;

  /// Creates the API for `Client.lease`.
  ///
  /// @hidden
  public Lease(Calls calls) {
    this(calls, new KeepAlives(calls));
  }

  private Lease(Calls calls, KeepAlives keepAlives) {
    this.calls = calls;
    this.keepAlives = keepAlives;
  }

  /// Returns a view of this API with other settings.
  public Lease with(CallSettings settings) {
    return through(calls.with(settings));
  }

  /// Returns a view that makes its calls with `other`, and shares the stream of renewals.
  ///
  /// @hidden
  public Lease through(Calls other) {
    return new Lease(other, keepAlives);
  }

  /// Grants a lease.
  ///
  /// @param id the lease ID, or 0 to let the server choose it
  public CompletableFuture<LeaseGrantResponse> grant(long ttlSeconds, long id) {
    return calls
        .needingLeader()
        .unary(
            LeaseGrpc.getLeaseGrantMethod(),
            LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).setID(id).build(),
            wire ->
                new LeaseGrantResponse(
                    ResponseHeader.of(wire.getHeader()),
                    wire.getID(),
                    wire.getTTL(),
                    wire.getError()));
  }

  /// Grants a lease with an ID that the server chooses.
  public CompletableFuture<LeaseGrantResponse> grant(long ttlSeconds) {
    return grant(ttlSeconds, 0);
  }

  /// Grants a lease and keeps it alive, as [#keepAlive] does. The handle reports the lease's expiry
  /// on time even if no renewal ever succeeds.
  public CompletableFuture<KeepAlive> grantAndKeepAlive(
      long ttlSeconds, Consumer<LeaseKeepAliveResponse> listener) {
    long sentNanos = System.nanoTime();
    return Futures.acquire(
        grant(ttlSeconds),
        granted -> keepAlives.add(granted.id(), sentNanos, granted.ttlSeconds(), listener),
        KeepAlive::close);
  }

  /// Puts a key on a lease of its own, and puts it back whenever that lease is lost.
  ///
  /// @param ttlSeconds if this process dies, the key is deleted after this time
  /// @return a future that completes after the first put, or fails with it
  public CompletableFuture<KeyRegistration> register(
      ByteString key, ByteString value, long ttlSeconds) {
    return new KeyRegistration(calls, this, PutRequest.of(key, value), ttlSeconds).open();
  }

  /// Revokes a lease and deletes its keys.
  public CompletableFuture<LeaseRevokeResponse> revoke(long id) {
    return calls
        .needingLeader()
        .unary(
            LeaseGrpc.getLeaseRevokeMethod(),
            LeaseRevokeRequest.newBuilder().setID(id).build(),
            wire -> new LeaseRevokeResponse(ResponseHeader.of(wire.getHeader())));
  }

  /// Returns a lease's remaining TTL.
  public CompletableFuture<LeaseTimeToLiveResponse> timeToLive(long id, boolean keys) {
    return calls
        .needingLeader()
        .unary(
            LeaseGrpc.getLeaseTimeToLiveMethod(),
            LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build(),
            Retry.READ,
            wire ->
                new LeaseTimeToLiveResponse(
                    ResponseHeader.of(wire.getHeader()),
                    wire.getID(),
                    wire.getTTL(),
                    wire.getGrantedTTL(),
                    List.copyOf(wire.getKeysList())));
  }

  /// Lists all leases.
  public CompletableFuture<LeaseListResponse> list() {
    return calls.unary(
        LeaseGrpc.getLeaseLeasesMethod(),
        LeaseLeasesRequest.getDefaultInstance(),
        Retry.READ,
        wire ->
            new LeaseListResponse(
                ResponseHeader.of(wire.getHeader()),
                wire.getLeasesList().stream().map(LeaseStatus::getID).toList()));
  }

  /// Renews a lease once.
  ///
  /// @return a future that fails with `requested lease not found` if the lease does not exist
  public CompletableFuture<LeaseKeepAliveResponse> keepAliveOnce(long id) {
    return calls.loggedIn(() -> KeepAliveOnce.start(calls.needingLeader(), id));
  }

  /// Keeps renewing a lease until the handle is closed or the lease is gone.
  ///
  /// @param listener is notified of every renewal, on an event loop; it must not block
  public KeepAlive keepAlive(long id, Consumer<LeaseKeepAliveResponse> listener) {
    return keepAlives.add(id, listener);
  }
}
