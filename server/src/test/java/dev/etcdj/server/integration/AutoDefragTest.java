package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.MovableClock;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: with `--auto-defrag` the file system gets back what a compaction has freed, and
/// the member stays in service meanwhile, since the others may be doing the same.
class AutoDefragTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1 << 20]);

  private static List<String> watchHealth(ManagedChannel channel) {
    List<String> statuses = new CopyOnWriteArrayList<>();
    HealthGrpc.newStub(channel)
        .watch(
            HealthCheckRequest.getDefaultInstance(),
            new StreamObserver<>() {
              @Override
              public void onNext(HealthCheckResponse response) {
                statuses.add(response.getStatus().name());
              }

              @Override
              public void onError(Throwable cause) {}

              @Override
              public void onCompleted() {}
            });
    return statuses;
  }

  @Test
  void theFileShrinksAfterACompaction(@TempDir Path folder) throws Exception {
    MovableClock clock = new MovableClock();
    try (EtcdServer server =
        EtcdServer.builder()
            .dataDir(folder)
            .clock(clock)
            .settings(all -> all.storage(storage -> storage.compressValues(false)))
            .settings(all -> all.compaction(compaction -> compaction.autoDefrag(true)))
            .settings(
                all ->
                    all.features(
                        gates -> gates.set(Map.of(Feature.STOP_GRPC_SERVICE_ON_DEFRAG, true))))
            .start()) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      try {
        List<String> health = watchHealth(channel);
        TestMember.await(() -> !health.isEmpty());
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
        for (int i = 0; i < 24; i++) {
          kv.put(PutRequest.newBuilder().setKey(KEY).setValue(VALUE).build());
        }
        File store = folder.resolve("member/snap/db").toFile();
        TestMember.await(() -> store.length() > 24 << 20);
        kv.compact(CompactionRequest.newBuilder().setRevision(25).setPhysical(true).build());
        TestMember.await(
            () -> {
              clock.advance(Duration.ofSeconds(10));
              return store.length() < 2 << 20;
            });
        assertTrue(store.exists());
        assertEquals(
            VALUE, kv.range(RangeRequest.newBuilder().setKey(KEY).build()).getKvs(0).getValue());
        assertEquals(List.of("SERVING"), health);
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
