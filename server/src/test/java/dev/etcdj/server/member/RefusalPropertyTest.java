package dev.etcdj.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.v3lockpb.LockGrpc;
import dev.etcdj.proto.v3lockpb.LockRequest;
import dev.etcdj.server.admission.MemoryQueue;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.admission.memory.ProcessMemory;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.integration.TestMember;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalIoHandler;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Guarantee: no error that means "try again" follows an applied write, on any transport, with any
/// memory budget and any size of response; and when the clients are gone, all memory is free.
///
/// Method: a real member with a budget far too small for the load. Concurrent calls each write a
/// key of their own and read values of random sizes; afterwards the store is compared with what the
/// calls were told. `-Dseed=` chooses other budgets and sizes.
@Timeout(120)
class RefusalPropertyTest {
  private static final long SEED = Long.getLong("seed", 1);
  private static final int CALLS = 90;
  private static final int[] VALUE_BYTES = {10, 5_000, 70_000, 300_000, 1_000_000};

  enum Transport {
    FAST_PATH,
    GRPC_JAVA,
    EMBEDDED,
    GATEWAY,
    LOCKS
  }

  private final List<ManagedChannel> channels = new ArrayList<>();
  private final EventLoopGroup localLoop =
      new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private RunningMember member;

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    http.shutdownNow();
    member.close();
    localLoop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }

  private void start(Transport transport, Path folder, long heapBytes) throws Exception {
    boolean local = transport == Transport.EMBEDDED;
    List<URI> clients = List.of(URI.create(local ? "local://refusals" : "http://127.0.0.1:0"));
    List<URI> peers = List.of(URI.create("http://127.0.0.1:" + FreePorts.next()));
    boolean fast = transport != Transport.GRPC_JAVA;
    ServerConfig config =
        ServerConfig.builder()
            .identity(
                identity ->
                    identity.name("m").advertisePeerUrls(peers).advertiseClientUrls(clients))
            .cluster(cluster -> cluster.initialMembers(new LinkedHashMap<>(Map.of("m", peers))))
            .storage(storage -> storage.dataDir(folder).walSegmentBytes(1 << 20))
            .clients(listen -> listen.urls(clients))
            .peers(listen -> listen.urls(peers))
            .features(gates -> gates.set(Map.of(Feature.GRPC_FAST_PATH, fast)))
            .build();
    MemoryBudget budget = new MemoryBudget(new ProcessMemory(heapBytes, heapBytes));
    member = RunningMember.start(config, RunningMember.SYSTEM_CLOCK, MemberStorage::open, budget);
    member.ready().join();
    for (int i = 0; i < 6; i++) {
      NettyChannelBuilder channel =
          local
              ? NettyChannelBuilder.forAddress(new LocalAddress("refusals"))
                  .channelType(LocalChannel.class, LocalAddress.class)
                  .eventLoopGroup(localLoop)
              : NettyChannelBuilder.forAddress(member.clientAddresses().getFirst());
      channels.add(channel.usePlaintext().maxInboundMessageSize(Integer.MAX_VALUE).build());
    }
  }

  @ParameterizedTest
  @EnumSource
  void aRefusedWriteWasNotApplied(Transport transport, @TempDir Path folder) throws Exception {
    int refused = 0;
    for (long heapBytes : new long[] {1 << 20, 64 << 20}) {
      Random random = new Random(SEED + 31 * transport.ordinal() + heapBytes);
      start(transport, folder.resolve("m" + heapBytes), heapBytes + random.nextLong(heapBytes));
      refused += check(transport, random);
      channels.forEach(ManagedChannel::shutdownNow);
      channels.clear();
      MemoryQueue responses = member.parts().core.admission().responses();
      TestMember.await(() -> responses.usedBytes() == 0 && responses.waiting() == 0);
      member.close();
    }
    assertTrue(refused > 0, "no call was refused, so nothing was shown");
  }

  @Test
  void aMalformedChunkGivesItsPermitBack(@TempDir Path folder) throws Exception {
    // About 40 calls may be open.
    start(Transport.GATEWAY, folder, 1 << 20);
    for (int i = 0; i < 50; i++) {
      try (Socket socket = new Socket("127.0.0.1", member.clientAddresses().getFirst().getPort())) {
        String request =
            "POST /v3/kv/put HTTP/1.1\r\nHost: m\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n{\r\nzz\r\n";
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        byte[] status = socket.getInputStream().readNBytes(12);
        assertEquals("HTTP/1.1 400", new String(status, StandardCharsets.US_ASCII));
      }
    }
  }

  /// @return the number of calls that were refused
  private int check(Transport transport, Random random) {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channels.getFirst());
    for (int bytes : VALUE_BYTES) {
      var _ = kv.put(put("value-" + bytes, bytes));
    }
    // The gateway opens a connection for each call, and JSON is slow to print.
    int calls = transport == Transport.GATEWAY ? CALLS / 3 : CALLS;
    List<CompletableFuture<String>> outcomes = new ArrayList<>();
    for (int i = 0; i < calls; i++) {
      outcomes.add(call(transport, "written-" + i + "/", random));
    }
    int succeeded = 0;
    int refused = 0;
    for (int i = 0; i < calls; i++) {
      String outcome = outcomes.get(i).join();
      String replay = "call %d with -Dseed=%d: %s".formatted(i, SEED, outcome);
      boolean applied = isApplied("written-" + i + "/");
      if (outcome.isEmpty()) {
        succeeded++;
        assertTrue(applied, replay);
      } else if (!outcome.contains(RpcError.TIMEOUT.text())) {
        assertTrue(
            outcome.contains("too many requests") || outcome.contains("RESOURCE_EXHAUSTED"),
            replay);
        assertFalse(applied, replay);
        refused++;
      }
    }
    assertTrue(succeeded > 0);
    return refused;
  }

  private boolean isApplied(String prefix) {
    RangeQuery below = RangeQuery.of(key(prefix), key(prefix + "z")).withCountOnly(true);
    return member.parts().core.machine().state().kv().range(below).count() > 0;
  }

  /// @return completes with the error, or with an empty text for success
  private CompletableFuture<String> call(Transport transport, String prefix, Random random) {
    ManagedChannel channel = channels.get(random.nextInt(channels.size()));
    TxnRequest txn = txn(prefix, random);
    if (transport == Transport.GATEWAY) {
      return post(txn);
    }
    // A lock grants a lease and puts a key below its name, among the large transactions.
    ListenableFuture<?> call =
        transport == Transport.LOCKS && random.nextBoolean()
            ? LockGrpc.newFutureStub(channel)
                .lock(LockRequest.newBuilder().setName(key(prefix + "lock")).build())
            : KVGrpc.newFutureStub(channel).txn(txn);
    CompletableFuture<String> outcome = new CompletableFuture<>();
    call.addListener(
        () ->
            outcome.complete(
                call.state() == Future.State.SUCCESS ? "" : call.exceptionNow().getMessage()),
        Runnable::run);
    return outcome;
  }

  /// Puts a key and reads a stored value, or what it has put, whose size no estimate foresees.
  private static TxnRequest txn(String prefix, Random random) {
    int bytes = VALUE_BYTES[random.nextInt(VALUE_BYTES.length)];
    boolean readsItsOwn = random.nextInt(4) == 0;
    RangeRequest.Builder read =
        RangeRequest.newBuilder().setKey(key(readsItsOwn ? prefix : "value-" + bytes));
    return TxnRequest.newBuilder()
        .addSuccess(RequestOp.newBuilder().setRequestPut(put(prefix, readsItsOwn ? bytes / 4 : 1)))
        .addSuccess(RequestOp.newBuilder().setRequestRange(read))
        .build();
  }

  private CompletableFuture<String> post(TxnRequest txn) {
    PutRequest put = txn.getSuccess(0).getRequestPut();
    String json =
        "{\"success\":[{\"requestPut\":{\"key\":\"%s\",\"value\":\"%s\"}},{\"requestRange\":{\"key\":\"%s\"}}]}"
            .formatted(
                base64(put.getKey()),
                base64(put.getValue()),
                base64(txn.getSuccess(1).getRequestRange().getKey()));
    int port = member.clientAddresses().getFirst().getPort();
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/v3/kv/txn"))
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build();
    // A refusal in the middle of a body closes the connection, and the client may miss its text.
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
        .handle(
            (response, lost) ->
                lost != null
                    ? "too many requests: " + lost
                    : response.statusCode() == 200 ? "" : response.body());
  }

  private static String base64(ByteString bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }

  private static ByteString key(String key) {
    return ByteString.copyFromUtf8(key);
  }

  private static PutRequest put(String key, int bytes) {
    return PutRequest.newBuilder()
        .setKey(key(key))
        .setValue(ByteString.copyFrom(new byte[bytes]))
        .build();
  }
}
