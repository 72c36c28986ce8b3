package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: large values in any number end no member, however little memory it has; a watch and
/// small puts go on beside them, and the log that they leave can be read back.
///
/// Method: a member with 128 MiB of heap and 64 MiB for buffers is sent more than that by one
/// client and by forty at once, is killed, and starts again.
@Slow
class SmallMemoryTest {
  private static final int VALUE_BYTES = 1_000_000;

  @Test
  void largeValuesEndNoMember(@TempDir Path folder) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 1);
        ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.member(0).jvmOptions("-Xmx128m", "-XX:MaxDirectMemorySize=64m");
      cluster.start();
      ManagedChannel channel = cluster.channel(0);
      Bystander bystander = new Bystander(channel);

      for (int i = 0; i < 150; i++) {
        put(channel, "alone" + i % 3, VALUE_BYTES);
      }
      List<Future<Boolean>> puts = new ArrayList<>();
      for (int i = 0; i < 40; i++) {
        String key = "crowd" + i;
        puts.add(clients.submit((Callable<Boolean>) () -> isTaken(channel, key)));
      }
      int small = 0;
      while (!puts.stream().allMatch(Future::isDone)) {
        put(channel, "small", 10);
        small++;
      }
      int taken = 0;
      for (Future<Boolean> put : puts) {
        taken += put.get() ? 1 : 0;
      }
      assertTrue(taken > 0, "no large value was taken");
      bystander.await(small);

      cluster.member(0).kill();
      cluster.member(0).start();
      cluster.awaitHealthy();
      cluster.reconnect();
      put(channel, "after", VALUE_BYTES);
      assertEquals(3, count(channel, "alone"));
      assertTrue(count(channel, "crowd") >= taken);
    }
  }

  @Test
  void deletionThatReturnsMoreThanTheHeapIsAppliedAndSaysSo(@TempDir Path folder) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 1)) {
      cluster.member(0).jvmOptions("-Xmx128m", "-XX:MaxDirectMemorySize=64m");
      cluster.start();
      ManagedChannel channel = cluster.channel(0);
      for (int i = 0; i < 150; i++) {
        put(channel, "old" + i, VALUE_BYTES);
      }
      DeleteRangeRequest all =
          DeleteRangeRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("old"))
              .setRangeEnd(ByteString.copyFromUtf8("ole"))
              .setPrevKv(true)
              .build();
      Status status =
          assertThrows(
                  StatusRuntimeException.class,
                  () -> KVGrpc.newBlockingStub(channel).deleteRange(all))
              .getStatus();
      assertEquals(Status.Code.INTERNAL, status.getCode());
      assertTrue(status.getDescription().contains("applied at revision 152"), status::toString);
      assertEquals(0, count(channel, "old"));
    }
  }

  /// The client that does not read asks for lists until they wait for memory.
  @Test
  void aListThatNobodyReadsMakesRoomForOthers(@TempDir Path folder) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 1)) {
      cluster.member(0).jvmOptions("-Xmx128m", "-XX:MaxDirectMemorySize=64m");
      cluster.start();
      ManagedChannel channel = cluster.channel(0);
      for (int i = 0; i < 11; i++) {
        put(channel, "listed" + i, VALUE_BYTES);
      }
      ByteString zero = ByteString.copyFrom(new byte[1]);
      RangeRequest all = RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build();
      try (RawHttp2 stuck = new RawHttp2(URI.create("//" + channel.authority()).getPort())) {
        for (int stream = 1; stream < 40; stream += 2) {
          stuck.call(stream, "etcdserverpb.KV/Range");
          stuck.message(stream, all.toByteArray(), true);
        }
        stuck.flush();
        assertNotNull(stuck.await(RawHttp2.DATA));
        KVGrpc.KVBlockingStub kv =
            KVGrpc.newBlockingStub(channel)
                .withMaxInboundMessageSize(Integer.MAX_VALUE)
                .withDeadlineAfter(60, TimeUnit.SECONDS);
        assertEquals(11, kv.range(all).getKvsCount());
        for (int i = 0; i < 300 && !hasCutOffAClient(cluster); i++) {
          Thread.sleep(200);
        }
        // Only the stream that got the connection's whole window can be reset by itself.
        if (stuck.await(RawHttp2.RST_STREAM) != null) {
          assertNull(stuck.await(RawHttp2.RST_STREAM), "it sees the end of its connection");
        }
      }
      assertTrue(hasCutOffAClient(cluster));
    }
  }

  private static boolean hasCutOffAClient(ProcessCluster cluster) throws Exception {
    return cluster.member(0).get("/metrics").contains("reason=\"unread\"} 1\n");
  }

  /// MAINT-15. Heap and buffers have 64 MiB together, for the whole member.
  @Test
  void aBackupIsLargerThanAllMemoryAndWaitsForNoOtherReceiver(@TempDir Path folder)
      throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 1)) {
      cluster.member(0).jvmOptions("-Xmx48m", "-XX:MaxDirectMemorySize=16m");
      cluster.start();
      ManagedChannel channel = cluster.channel(0);
      for (int i = 0; i < 1_000; i++) {
        put(channel, "saved" + i, 130_000);
      }
      var maintenance =
          MaintenanceGrpc.newBlockingStub(channel).withDeadlineAfter(2, TimeUnit.MINUTES);
      var stalled = maintenance.snapshot(SnapshotRequest.getDefaultInstance());
      assertTrue(stalled.next().getRemainingBytes() > 129_000_000);
      put(channel, "beside", 10);
      long bytes = 0;
      for (var parts = maintenance.snapshot(SnapshotRequest.getDefaultInstance());
          parts.hasNext(); ) {
        bytes += parts.next().getBlob().size();
      }
      assertTrue(bytes > 130_000_000, bytes + " bytes");
    }
  }

  private static void put(ManagedChannel channel, String key, int bytes) {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .withDeadlineAfter(30, TimeUnit.SECONDS)
            .withWaitForReady()
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFrom(new byte[bytes]))
                    .build());
  }

  /// Only a refusal for want of room is allowed.
  private static boolean isTaken(ManagedChannel channel, String key) {
    try {
      put(channel, key, VALUE_BYTES);
      return true;
    } catch (StatusRuntimeException refused) {
      assertEquals(Status.Code.RESOURCE_EXHAUSTED, refused.getStatus().getCode());
      return false;
    }
  }

  private static long count(ManagedChannel channel, String prefix) {
    return KVGrpc.newBlockingStub(channel)
        .withDeadlineAfter(30, TimeUnit.SECONDS)
        .range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix))
                .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"))
                .setCountOnly(true)
                .build())
        .getCount();
  }

  /// A watch on the small key.
  private static final class Bystander implements StreamObserver<WatchResponse> {
    private final AtomicInteger events = new AtomicInteger();
    private final AtomicReference<Throwable> ended = new AtomicReference<>();

    Bystander(ManagedChannel channel) {
      WatchGrpc.newStub(channel)
          .watch(this)
          .onNext(
              WatchRequest.newBuilder()
                  .setCreateRequest(
                      WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("small")))
                  .build());
    }

    void await(int expected) throws InterruptedException {
      long end = System.nanoTime() + Duration.ofSeconds(20).toNanos();
      while (events.get() < expected && ended.get() == null && System.nanoTime() < end) {
        Thread.sleep(10);
      }
      assertEquals(null, ended.get());
      assertEquals(expected, events.get());
    }

    @Override
    public void onNext(WatchResponse response) {
      events.addAndGet(response.getEventsCount());
    }

    @Override
    public void onError(Throwable broken) {
      ended.set(broken);
    }

    @Override
    public void onCompleted() {
      ended.set(new IllegalStateException("completed"));
    }
  }
}
