package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Guarantee: whatever a crowd of clients does, each of them within its rights, the member's memory
/// stays bounded, and a client beside them goes on writing.
///
/// Method: a real process with a small heap. `-Dseconds=60 -Dconnections=1000` makes more of it,
/// `-Drate=` asks for so many writes a second; the figures are printed, and mean something on a
/// machine that has nothing else to do.
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Slow
class CrowdTest {
  private static final int SECONDS = Integer.getInteger("seconds", 3);
  private static final int CONNECTIONS = Integer.getInteger("connections", 300);
  private static final int PUTS = 100;
  private static final int SEARCHES = 3;
  private static final int HEAP_MEGABYTES = 256;
  private static final int DIRECT_MEGABYTES = 128;
  // The JVM itself, and pages of the store's file.
  private static final int OTHER_MEGABYTES = 300;
  private static final int VALUE_BYTES = 50_000;

  private static final RangeRequest ONE_KEY =
      RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("small")).build();

  private int port;
  private MemberProcess member;

  private enum Demand {
    /// One small write at a time, now and then.
    HARMLESS(1, TimeUnit.MILLISECONDS.toNanos(100), false),
    /// As many writes as the connection takes.
    WRITES(50, 0, false),
    /// A megabyte at a time.
    LARGE_READS(2, 0, true),
    /// Whose answers nobody reads.
    UNREAD_READS(20, Crowd.DEAF, true);

    final int calls;
    final long pauseNanos;
    final boolean reads;

    Demand(int calls, long pauseNanos, boolean reads) {
      this.calls = calls;
      this.pauseNanos = pauseNanos;
      this.reads = reads;
    }
  }

  /// What the transactions of an overload do.
  private enum Writes {
    /// Ten times as large in memory as on the wire.
    MANY_PUTS,
    /// Take the member long and the client little: the machine can send ten times as many as the
    /// member can do.
    SEARCHES
  }

  @BeforeAll
  void start(@TempDir Path folder) throws Exception {
    member = new MemberProcess(new MemberSpec("default", folder.resolve("data")));
    port = member.spec().clientPort();
    member.jvmOptions(
        "-Xmx" + HEAP_MEGABYTES + "m", "-XX:MaxDirectMemorySize=" + DIRECT_MEGABYTES + "m");
    member.start();
    member.awaitHealthy(Duration.ofSeconds(120));
    ManagedChannel channel = connect();
    for (int i = 0; i < 20; i++) {
      var _ = KVGrpc.newBlockingStub(channel).put(put("large-" + i, VALUE_BYTES));
      var _ = KVGrpc.newBlockingStub(channel).txn(puts("searched-" + i));
    }
    channel.shutdownNow();
  }

  @AfterAll
  void end() throws Exception {
    member.close();
  }

  private ManagedChannel connect() {
    return NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
  }

  private static PutRequest put(String key, int bytes) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  @ParameterizedTest
  @EnumSource
  void whoIsBesideACrowdIsServed(Demand demand) throws Exception {
    MessageLite request =
        demand.reads
            ? RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("large"))
                .setRangeEnd(ByteString.copyFromUtf8("largf"))
                .build()
            : put("small", 100);
    String method = "etcdserverpb.KV/" + (demand.reads ? "Range" : "Put");
    // It was there before.
    ManagedChannel channel = connect();
    System.out.println(demand + ", alone: " + write(channel, 1));
    try (Crowd crowd =
        new Crowd(
            port, CONNECTIONS, demand.calls, demand.pauseNanos, method, request.toByteArray())) {
      crowd.begin();
      System.out.println("beside the crowd: " + write(channel, SECONDS));
      System.out.println("the crowd is served: " + crowd.served);
      System.out.println("and refused: " + crowd.refused);
      long megabytes = member.mostResidentMegabytes();
      assertTrue(
          megabytes < HEAP_MEGABYTES + DIRECT_MEGABYTES + OTHER_MEGABYTES, megabytes + " MB");
    }
    System.out.println("afterwards: " + write(channel, 1));
    channel.shutdownNow();
  }

  /// Ten times as many writes as the member can do, from many connections: what cannot wait is
  /// refused at once, requests of other kinds go on, and when it ends there is nothing left to wait
  /// for. Somebody compacts beside them, as clusters do: else the changes of so many keys would use
  /// up the memory for them.
  @ParameterizedTest
  @EnumSource
  void anOverloadOfWritesIsRefused(Writes writes) throws Exception {
    byte[] put = (writes == Writes.MANY_PUTS ? puts("small-") : searches()).toByteArray();
    String method = "etcdserverpb.KV/Txn";
    long perSecond;
    try (Crowd crowd = new Crowd(port, 50, 8, 0, method, put)) {
      crowd.begin();
      TimeUnit.SECONDS.sleep(2);
      long warm = crowd.served.count();
      TimeUnit.SECONDS.sleep(2);
      perSecond = (crowd.served.count() - warm) / 2;
    }
    System.out.println("OVERLOAD: the member does " + perSecond + " writes a second");
    ManagedChannel channel = connect();
    long asked = Long.getLong("rate", 10 * Math.max(1, perSecond));
    long pauseNanos = CONNECTIONS * 1_000_000_000L / asked;
    Latencies reads = new Latencies();
    Latencies revokes = new Latencies();
    try (Crowd crowd = new Crowd(port, CONNECTIONS, 20, pauseNanos, method, put)) {
      crowd.begin();
      long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
      for (long second = 1; System.nanoTime() < end; ) {
        time(reads, () -> KVGrpc.newBlockingStub(channel).range(ONE_KEY));
        time(revokes, () -> revokeNothing(channel));
        compact(channel);
        if (end - System.nanoTime() < TimeUnit.SECONDS.toNanos(SECONDS - second)) {
          second++;
          System.out.println("served: " + crowd.served + "; refused: " + crowd.refused);
        }
      }
      System.out.println("beside it, reads: " + reads + "; revokes: " + revokes);
      long megabytes = member.mostResidentMegabytes();
      assertTrue(
          megabytes < HEAP_MEGABYTES + DIRECT_MEGABYTES + OTHER_MEGABYTES, megabytes + " MB");
    }
    Latencies first = new Latencies();
    time(first, () -> writeAtLast(channel));
    System.out.println("the first write afterwards: " + first);
    assertTrue(first.millis(1) < 10_000, first.toString());
    channel.shutdownNow();
  }

  private static TxnRequest puts(String prefix) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < PUTS; i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(prefix + i, 10)));
    }
    return txn.build();
  }

  /// One put, and searches that read the values of two thousand keys each.
  private static TxnRequest searches() {
    RangeRequest largest =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("searched"))
            .setRangeEnd(ByteString.copyFromUtf8("searchee"))
            .setSortTarget(RangeRequest.SortTarget.VALUE)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setLimit(1)
            .build();
    TxnRequest.Builder txn =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put("small", 10)));
    for (int i = 0; i < SEARCHES; i++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestRange(largest));
    }
    return txn.build();
  }

  private static void compact(ManagedChannel channel) {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    long revision = kv.range(ONE_KEY).getHeader().getRevision();
    try {
      var _ = kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    } catch (StatusRuntimeException nothingNew) {
      assertEquals(Status.Code.OUT_OF_RANGE, nothingNew.getStatus().getCode());
    }
  }

  private static void writeAtLast(ManagedChannel channel) {
    while (true) {
      try {
        var _ = KVGrpc.newBlockingStub(channel).put(put("mine", 10));
        return;
      } catch (StatusRuntimeException refused) {
        assertEquals("etcdserver: too many requests", refused.getStatus().getDescription());
      }
    }
  }

  private static void time(Latencies latencies, Runnable call) {
    long began = System.nanoTime();
    call.run();
    latencies.add(System.nanoTime() - began);
  }

  /// Goes through the log like any revoke.
  private static void revokeNothing(ManagedChannel channel) {
    StatusRuntimeException refusal =
        assertThrows(
            StatusRuntimeException.class,
            () ->
                LeaseGrpc.newBlockingStub(channel)
                    .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(77).build()));
    assertEquals(Status.Code.NOT_FOUND, refusal.getStatus().getCode(), refusal.toString());
  }

  /// One after the other. A refusal or a deadline is a failure.
  private static Latencies write(ManagedChannel channel, int seconds) {
    Latencies latencies = new Latencies();
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    do {
      long began = System.nanoTime();
      var _ = kv.withDeadlineAfter(30, TimeUnit.SECONDS).put(put("mine", 10));
      latencies.add(System.nanoTime() - began);
    } while (System.nanoTime() < end);
    return latencies;
  }
}
