package dev.etcdj.server.observability.debug;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpServerHandler;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Listener;
import dev.etcdj.server.transport.http.Router;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantees what an operator gets from a running process by HTTP.
class DebugEndpointsTest {
  private final EventLoops loops = new EventLoops("test-debug", 1);
  private final HttpClient client = HttpClient.newHttpClient();
  private Listener listener;

  @BeforeEach
  void open() throws Exception {
    Router router = new Router();
    StatusResponse status =
        StatusResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setMemberId(0xab))
            .setLeader(0xab)
            .setRaftIndex(7)
            .build();
    router.add("GET", "/debug/vars", new DebugVars(() -> status).route());
    router.add(
        "POST", "/debug/jfr", new FlightRecordings(task -> Thread.ofVirtual().start(task)).route());
    HttpServerOptions options = new HttpServerOptions(router, 0);
    listener =
        Listener.open(
            loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))).getFirst(),
            new ConnectionLimit("test", 10, ConnectionCounts.NONE),
            ctx -> HttpServerHandler.install(ctx, options));
  }

  @AfterEach
  void close() {
    client.close();
    listener.close();
    loops.close();
  }

  private HttpRequest.Builder request(String path) {
    int number = ((InetSocketAddress) listener.address()).getPort();
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + number + path));
  }

  private HttpRequest recording(String seconds) {
    return request("/debug/jfr?seconds=" + seconds).POST(BodyPublishers.noBody()).build();
  }

  @Test
  void numbersHaveEtcdsNames() throws Exception {
    String text = client.send(request("/debug/vars").build(), BodyHandlers.ofString()).body();
    JsonObject vars = JsonParser.parseString(text).getAsJsonObject();
    assertEquals(
        Set.of("cmdline", "file_descriptor_limit", "memstats", "raft.status"), vars.keySet());
    assertEquals("StateLeader", vars.getAsJsonObject("raft.status").get("raftState").getAsString());
    assertTrue(vars.getAsJsonObject("memstats").get("HeapAlloc").getAsLong() > 0);
  }

  @Test
  void oneRecordingAtATimeIsSentWhenItsTimeIsOver() throws Exception {
    CompletableFuture<HttpResponse<byte[]>> one =
        client.sendAsync(recording("2"), BodyHandlers.ofByteArray());
    CompletableFuture<HttpResponse<byte[]>> other =
        client.sendAsync(recording("2"), BodyHandlers.ofByteArray());
    boolean isFirst = one.get(50, TimeUnit.SECONDS).statusCode() == 200;
    HttpResponse<byte[]> served = (isFirst ? one : other).get(50, TimeUnit.SECONDS);
    assertEquals(200, served.statusCode());
    assertEquals("FLR\0", new String(served.body(), 0, 4, ISO_8859_1));
    assertEquals(503, (isFirst ? other : one).get(50, TimeUnit.SECONDS).statusCode());
    for (String seconds : List.of("0", "601", "x")) {
      assertEquals(400, client.send(recording(seconds), BodyHandlers.discarding()).statusCode());
    }
  }
}
