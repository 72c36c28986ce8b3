package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotResponse;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.TestServers;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: receivers that stand still do not keep others from their backups for good. Method: a
/// member on disk whose clock can jump, and as many such receivers as it has places.
class StalledBackupTest {
  /// Four may run, and eight more may pause.
  private static final int PLACES = 12;

  @Test
  void receiversThatTakeNothingLoseTheirPlaces(@TempDir Path folder) throws Exception {
    AtomicLong skipped = new AtomicLong();
    var config = UnlistedMembers.config(folder, FreePorts.next(), _ -> {});
    try (EtcdServer server =
        TestServers.start(config, () -> System.nanoTime() + skipped.get(), MemberStorage::open)) {
      server.ready().get(20, TimeUnit.SECONDS);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .flowControlWindow(64 << 10)
              .build();
      ByteString large = ByteString.copyFrom(new byte[1 << 20]);
      for (int i = 0; i < 4; i++) {
        var _ =
            KVGrpc.newBlockingStub(channel)
                .put(PutRequest.newBuilder().setKey(large.substring(0, 1)).setValue(large).build());
      }
      List<Iterator<SnapshotResponse>> stalled = new ArrayList<>();
      for (int i = 0; i < PLACES; i++) {
        stalled.add(backup(channel));
        var first = CompletableFuture.supplyAsync(stalled.getLast()::next);
        skipped.addAndGet(Duration.ofSeconds(2).toNanos());
        var _ = first.get(60, TimeUnit.SECONDS);
      }
      var waiting = CompletableFuture.supplyAsync(backup(channel)::hasNext);
      assertFalse(waiting.isDone());

      TestMember.await(
          () -> {
            skipped.addAndGet(Duration.ofMinutes(6).toNanos());
            return waiting.isDone();
          });
      assertTrue(waiting.get());
      assertEquals(
          Status.Code.DEADLINE_EXCEEDED,
          assertThrows(
                  StatusRuntimeException.class, () -> stalled.getFirst().forEachRemaining(_ -> {}))
              .getStatus()
              .getCode());
      channel.shutdownNow();
    }
  }

  private static Iterator<SnapshotResponse> backup(ManagedChannel channel) {
    return MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
  }
}
