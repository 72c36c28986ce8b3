package dev.etcdj.client.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.client.FaultyServer;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: a call does not wait in a channel that has lost its connection, where it could not
/// use the other channels. Method: the server stops between the choice of the channel and the start
/// of the call.
@Timeout(60)
class MixedChannelTest {
  @Test
  void callFailsAsUnavailableWhenItsChannelDisconnectsBeforeItIsSent() throws Exception {
    try (FaultyServer server = FaultyServer.start(0)) {
      ManagedChannel tcp = NettyChannelBuilder.forTarget(server.endpoint()).usePlaintext().build();
      try {
        awaitReady(tcp, true);
        CallOptions options =
            CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(20, TimeUnit.SECONDS);
        var call = new MixedChannel(List.of(tcp)).newCall(KVGrpc.getRangeMethod(), options);
        server.close();
        awaitReady(tcp, false);

        StatusRuntimeException error =
            assertThrows(
                StatusRuntimeException.class,
                () -> ClientCalls.blockingUnaryCall(call, RangeRequest.getDefaultInstance()));
        assertEquals(Status.Code.UNAVAILABLE, error.getStatus().getCode());
      } finally {
        tcp.shutdownNow();
      }
    }
  }

  private static void awaitReady(ManagedChannel channel, boolean ready) throws Exception {
    ConnectivityState state;
    while (((state = channel.getState(true)) == ConnectivityState.READY) != ready) {
      CountDownLatch changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      changed.await();
    }
  }
}
