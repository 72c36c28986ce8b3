package dev.etcdj.core.lease;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.lease.LeaseOutcome.Found;
import dev.etcdj.core.lease.LeaseOutcome.NotFound;
import dev.etcdj.core.lease.LeaseOutcome.Unavailable;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.leasepb.LeaseInternalRequest;
import dev.etcdj.proto.status.RpcError;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// The leader's HTTP handlers for the keepalives and time-to-live queries that followers forward
/// (LEASE-90..92). The handlers do not retry, because both etcd and etcd-j followers retry a failed
/// request. [LeaseMessages] defines the formats.
public record LeaseRoutes(LocalLeader leader) {
  /// The path for forwarding one keepalive. etcd uses the same path.
  static final String KEEP_ALIVE = "/leases";

  /// The path for forwarding a time-to-live query. etcd uses the same path.
  static final String INTERNAL = "/leases/internal";

  /// The path for forwarding a batch of keepalives. etcd does not serve it.
  static final String BATCH = "/members/waiting-renewals";

  public void addTo(BiConsumer<String, PeerCalls.Handler> routes) {
    routes.accept(KEEP_ALIVE, this::keepAlive);
    routes.accept(INTERNAL, this::timeToLive);
    routes.accept(BATCH, this::batch);
  }

  private void batch(byte[] body, PeerCalls.ResponseCallback callback) {
    if (!LeaseMessages.isBatch(body)) {
      refuseMalformed(callback);
      return;
    }
    leader.renewAll(
        LeaseMessages.decodeBatch(body),
        outcomes ->
            callback.done(
                200,
                LeaseMessages.encodeBatch(
                    outcomes.stream().map(LeaseMessages::batchCode).toList())));
  }

  private void keepAlive(byte[] body, PeerCalls.ResponseCallback callback) {
    try {
      long id = LeaseKeepAliveRequest.parseFrom(body).getID();
      leader.renew(
          id,
          outcome ->
              respond(
                  callback, outcome, it -> LeaseMessages.keepAliveResponse(id, it.ttlSeconds())));
    } catch (InvalidProtocolBufferException e) {
      refuseMalformed(callback);
    }
  }

  private void timeToLive(byte[] body, PeerCalls.ResponseCallback callback) {
    try {
      LeaseTimeToLiveRequest query =
          LeaseInternalRequest.parseFrom(body).getLeaseTimeToLiveRequest();
      long id = query.getID();
      Runnable lookUp =
          () ->
              leader.timeToLive(
                  id,
                  query.getKeys(),
                  outcome ->
                      respond(callback, outcome, it -> LeaseMessages.timeToLiveResponse(id, it)));
      if (query.getKeys()) {
        callback.reserve(leader.listingBytes(id), lookUp);
      } else {
        lookUp.run();
      }
    } catch (InvalidProtocolBufferException e) {
      refuseMalformed(callback);
    }
  }

  private static <T> void respond(
      PeerCalls.ResponseCallback callback, LeaseOutcome<T> outcome, Function<T, byte[]> encode) {
    switch (outcome) {
      case Found<T>(T value) -> callback.done(200, encode.apply(value));
      case NotFound<T> _ -> callback.done(404, LeaseMessages.text(RpcError.LEASE_NOT_FOUND.text()));
      case Unavailable<T>(RpcError cause) ->
          callback.done(status(cause), LeaseMessages.text(cause.text()));
    }
  }

  /// Returns the HTTP status that etcd uses for this failure (LEASE-91).
  private static int status(RpcError cause) {
    if (cause == RpcError.TIMEOUT_WAIT_APPLIED_INDEX) {
      return 408;
    }
    return cause == RpcError.LEADER_CHANGED ? 500 : 400;
  }

  private static void refuseMalformed(PeerCalls.ResponseCallback callback) {
    callback.done(400, LeaseMessages.text("error unmarshalling request"));
  }
}
