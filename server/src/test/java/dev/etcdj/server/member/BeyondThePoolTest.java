package dev.etcdj.server.member;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.admission.memory.MemoryPool.Use;
import dev.etcdj.server.admission.memory.ProcessMemory;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.integration.TestMember;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: lists and bursts that exceed a member's memory are served, and leave nothing behind.
///
/// Method: a real member whose pool has 8 MiB for network buffers.
@Timeout(120)
class BeyondThePoolTest {
  private static final RangeRequest LIST =
      RangeRequest.newBuilder().setKey(copyFromUtf8("k")).setRangeEnd(copyFromUtf8("l")).build();

  private final MemoryBudget budget = new MemoryBudget(new ProcessMemory(64 << 20, 16 << 20));
  private RunningMember member;
  private ManagedChannel channel;
  private KVGrpc.KVBlockingStub kv;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    List<URI> clients = List.of(URI.create("http://127.0.0.1:0"));
    List<URI> peers = List.of(URI.create("http://127.0.0.1:" + FreePorts.next()));
    ServerConfig config =
        ServerConfig.builder()
            .identity(id -> id.name("m").advertisePeerUrls(peers).advertiseClientUrls(clients))
            .cluster(cluster -> cluster.initialMembers(new LinkedHashMap<>(Map.of("m", peers))))
            .storage(storage -> storage.dataDir(folder))
            .clients(listen -> listen.urls(clients))
            .peers(listen -> listen.urls(peers))
            .build();
    member = RunningMember.start(config, RunningMember.SYSTEM_CLOCK, MemberStorage::open, budget);
    member.ready().join();
    channel =
        NettyChannelBuilder.forAddress(member.clientAddresses().getFirst()).usePlaintext().build();
    kv = KVGrpc.newBlockingStub(channel).withMaxInboundMessageSize(Integer.MAX_VALUE);
  }

  @AfterEach
  void stop() throws Exception {
    channel.shutdownNow();
    try {
      for (Use use : Use.values()) {
        TestMember.await(() -> budget.pool().heldBytes(use) == 0);
      }
    } finally {
      member.close();
    }
  }

  private static PutRequest put(int key, int bytes) {
    byte[] value = new byte[bytes];
    new Random(key).nextBytes(value);
    return PutRequest.newBuilder()
        .setKey(copyFromUtf8("k" + key))
        .setValue(ByteString.copyFrom(value))
        .build();
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aSlowListHoldsAPieceAndOutlastsACompaction() throws Exception {
    for (int i = 0; i < 30; i++) {
      var _ = kv.put(put(i, 200_000));
    }
    try (Socket slow = new Socket()) {
      slow.setReceiveBufferSize(64 << 10);
      slow.connect(member.clientAddresses().getFirst());
      String json = JsonFormat.printer().print(LIST);
      String head = "POST /v3/kv/range HTTP/1.0\r\nContent-Length: " + json.length() + "\r\n\r\n";
      slow.getOutputStream().write((head + json).getBytes(UTF_8));
      assertEquals("HTTP/1.1 200", new String(slow.getInputStream().readNBytes(12), UTF_8));
      assertTrue(budget.pool().heldBytes(Use.LARGE_READS) < 1 << 20);
      RangeResponse expected = kv.range(LIST);

      var all =
          DeleteRangeRequest.newBuilder().setKey(LIST.getKey()).setRangeEnd(LIST.getRangeEnd());
      long revision = kv.deleteRange(all.build()).getHeader().getRevision();
      var _ =
          kv.compact(
              CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());

      String rest = new String(slow.getInputStream().readAllBytes(), UTF_8);
      RangeResponse.Builder received = RangeResponse.newBuilder();
      JsonFormat.parser().merge(rest.substring(rest.indexOf('{')), received);
      assertTrue(expected.equals(received.build()), "the slow client got another list");
    }
  }

  @Test
  void aBurstOfLongJsonRequestsWaitsUnread() throws Exception {
    String json = JsonFormat.printer().print(put(0, 500_000));
    String target = "://127.0.0.1:" + member.clientAddresses().getFirst().getPort() + "/v3/kv/put";
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http" + target))
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build();
    List<CompletableFuture<String>> responses = new ArrayList<>();
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      for (int i = 0; i < 8; i++) {
        responses.add(
            http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .thenApply(HttpResponse::body));
        FirstMessage first = new FirstMessage(new CompletableFuture<>());
        responses.add(
            http.newWebSocketBuilder()
                .buildAsync(URI.create("ws" + target), first)
                .thenCompose(socket -> socket.sendText(json, true))
                .thenCompose(_ -> first.text()));
      }
      for (CompletableFuture<String> response : responses) {
        assertTrue(response.get().startsWith("{\"header\""), response.get());
      }
    }
  }

  private record FirstMessage(CompletableFuture<String> text) implements WebSocket.Listener {
    @Override
    public CompletionStage<?> onText(WebSocket socket, CharSequence data, boolean last) {
      text.complete(data.toString());
      socket.abort();
      return text;
    }
  }
}
