package dev.etcdj.server.cluster.join;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.peer.HttpListeners;
import dev.etcdj.server.transport.tls.Tls;
import dev.etcdj.testkit.FreePorts;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: a member that refetches writes each part of the copy that it asked for once, and
/// nothing that anybody else posts.
@Timeout(60)
class StoreReceiverTest {
  private static final long TICKET = 42;

  private final URI url = URI.create("http://127.0.0.1:" + FreePorts.next());
  private final EventLoops loops = new EventLoops("test-refetch", 1);
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final StoreReceiver receiver = new StoreReceiver(TICKET);
  private final ByteArrayOutputStream written = new ByteArrayOutputStream();
  private final HttpListeners port;

  StoreReceiverTest() throws Exception {
    var peers = ServerConfig.builder().peers(it -> it.urls(List.of(url))).build().peers();
    Tls none = new Tls(Tls.Kind.PEER, peers.tls(), InstantSource.system());
    port = new RefetchPort(peers, loops, none, () -> TICKET).open(receiver.routes());
  }

  @AfterEach
  void close() {
    http.shutdownNow();
    port.close();
    loops.close();
  }

  private CompletableFuture<Integer> post(String path, long ticket, long offset, String text) {
    ByteBuffer body = ByteBuffer.allocate(2 * Long.BYTES + text.length());
    body.putLong(ticket).putLong(offset).put(text.getBytes(UTF_8));
    HttpRequest request =
        HttpRequest.newBuilder(url.resolve(path))
            .POST(HttpRequest.BodyPublishers.ofByteArray(body.array()))
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.discarding())
        .thenApply(HttpResponse::statusCode);
  }

  @Test
  void aRepeatedPartAndAStrangersPartAreNotWritten() throws Exception {
    FutureTask<String> copy =
        new FutureTask<>(
            () -> {
              receiver.receive(4, written, "the sender");
              return written.toString(UTF_8);
            });
    Thread.ofVirtual().start(copy);
    assertEquals(409, post(StoreMessages.PART_PATH, TICKET + 1, 0, "xx").get());
    assertEquals(200, post(StoreMessages.PART_PATH, TICKET, 0, "ab").get());
    assertEquals(200, post(StoreMessages.PART_PATH, TICKET, 0, "ab").get());
    assertEquals(200, post(StoreMessages.PART_PATH, TICKET, 2, "cd").get());
    assertEquals("abcd", copy.get());
  }

  @Test
  void aGapEndsTheStart() {
    var _ = post(StoreMessages.PART_PATH, TICKET, 2, "cd");
    StartException refused =
        assertThrows(StartException.class, () -> receiver.receive(4, written, "the sender"));
    assertEquals("the sender sent 0 bytes of 4", refused.getMessage());
  }

  @Test
  void peersDoNotTakeTheMemberForEtcd() throws Exception {
    assertEquals(503, post("/raft", 0, 0, "").get());
    assertEquals(503, post(StoreMessages.PATH, 0, 0, "").get());
  }
}
