package dev.etcdj.client.internal;

import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Asks a connection for its cluster's ID.
///
/// It requests a watch from a negative revision. A member refuses that before it checks any
/// permission, and the refusal has a header (WATCH-10). So the probe needs neither a leader nor a
/// login, as `Status` and `MemberList` may.
final class ClusterProbe extends ClientCall.Listener<WatchResponse> {
  private static final long TIMEOUT_SECONDS = 2;

  private final CompletableFuture<Long> clusterId = new CompletableFuture<>();

  private ClusterProbe() {}

  /// @return completes with 0 if the server does not tell, as a proxy may not, and fails if a later
  ///     probe may succeed
  static CompletableFuture<Long> send(Channel connection) {
    ClusterProbe probe = new ClusterProbe();
    ClientCall<WatchRequest, WatchResponse> call =
        connection.newCall(
            WatchGrpc.getWatchMethod(),
            CallOptions.DEFAULT
                .withExecutor(Runnable::run)
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    call.start(probe, new Metadata());
    call.request(1);
    call.sendMessage(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setStartRevision(-1))
            .build());
    return probe.clusterId.whenComplete((id, error) -> call.cancel("the probe has ended", null));
  }

  @Override
  public void onMessage(WatchResponse response) {
    clusterId.complete(response.getHeader().getClusterId());
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    if (status.isOk() || !Errors.isTransient(Errors.of(status))) {
      clusterId.complete(0L);
    } else {
      clusterId.completeExceptionally(status.asException());
    }
  }
}
