package dev.etcdj.server.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: a port never has more connections than it may, and those that ask for nothing keep
/// nobody out (LIM-14).
///
/// Method: real sockets on a port with room for three.
@Timeout(60)
class ConnectionLimitTest {
  private static final int MAX = 3;

  private final EventLoops loops = new EventLoops("test-limit", 1);
  private final BlockingQueue<ConnectionCounts.End> ended = new LinkedBlockingQueue<>();
  private final BlockingQueue<Channel> connections = new LinkedBlockingQueue<>();
  private final List<Socket> sockets = new ArrayList<>();
  private final AtomicInteger accepted = new AtomicInteger();
  private Listener listener;

  @BeforeEach
  void listen() throws IOException {
    listen(MAX);
  }

  private void listen(int max) throws IOException {
    Router router = new Router();
    router.add(
        "GET",
        "/",
        new Route.Buffered(0, _ -> CompletableFuture.completedFuture(HttpReply.empty(200))));
    HttpServerOptions options = new HttpServerOptions(router, 0);
    ConnectionLimit limit =
        new ConnectionLimit(
            "test",
            max,
            new ConnectionCounts() {
              @Override
              public void open(int change) {
                accepted.addAndGet(change);
              }

              @Override
              public void ended(End why) {
                ended.add(why);
              }
            });
    listener =
        Listener.open(
            loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))).getFirst(),
            limit,
            ctx -> {
              connections.add(ctx.channel());
              HttpServerHandler.install(ctx, options);
            });
  }

  @AfterEach
  void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    listener.close();
    loops.close();
  }

  private Socket connect() throws IOException {
    InetSocketAddress address = (InetSocketAddress) listener.address();
    Socket socket = new Socket(address.getAddress(), address.getPort());
    socket.setSoTimeout(10_000);
    sockets.add(socket);
    return socket;
  }

  /// Asks once and reads the whole answer.
  private static boolean answers(Socket socket) throws IOException {
    try {
      socket
          .getOutputStream()
          .write("GET / HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      StringBuilder answer = new StringBuilder();
      while (answer.indexOf("\r\n\r\n") < 0) {
        int next = socket.getInputStream().read();
        if (next < 0) {
          return false;
        }
        answer.append((char) next);
      }
      return answer.toString().startsWith("HTTP/1.1 200");
    } catch (SocketException reset) {
      return false;
    }
  }

  @Test
  void aConnectionThatIsEndedTwiceCountsOnce() throws Exception {
    assertTrue(answers(connect()));
    Channel connection = connections.take();
    ConnectionLimit.end(connection, ConnectionCounts.End.UNREAD);
    ConnectionLimit.end(connection, ConnectionCounts.End.UNREAD);
    assertEquals(List.of(ConnectionCounts.End.UNREAD), List.copyOf(ended));
  }

  @Test
  void aBurstWaitsInTheKernelWhileTheEventLoopIsBusy() throws Exception {
    listener.close();
    listen(1_000);
    CompletableFuture<Void> accepts = new CompletableFuture<>();
    CompletableFuture<Void> serves = new CompletableFuture<>();
    loops.acceptor().execute(accepts::join);
    loops.group().execute(serves::join);
    long began = System.nanoTime();
    for (int i = 0; i < 800; i++) {
      var _ = connect();
    }
    accepts.complete(null);
    Thread.sleep(300);
    int count = accepted.get();
    long pauses = (System.nanoTime() - began) / 20_000_000;
    serves.complete(null);
    // NIO accepts up to 16 at once. A slow machine only raises the bound.
    assertTrue(count <= 128 + 16 * (pauses + 1), count + " accepted");
    assertTrue(answers(sockets.getLast()));
  }

  @Test
  void theOldestSilentConnectionMakesRoom() throws Exception {
    Socket asked = connect();
    assertTrue(answers(asked));
    Socket oldest = connect();
    Socket younger = connect();
    assertTrue(answers(connect()), "a client that asks was kept out");
    assertEquals(-1, oldest.getInputStream().read());
    assertEquals(ConnectionCounts.End.DISPLACED, ended.take());
    assertTrue(answers(asked), "a client that had asked was sent away");
    assertTrue(answers(younger), "more were sent away than came");
  }

  @Test
  void whoHasAskedKeepsItsPlace() throws Exception {
    for (int i = 0; i < MAX; i++) {
      assertTrue(answers(connect()));
    }
    assertFalse(answers(connect()), "one too many was served");
    assertEquals(ConnectionCounts.End.REFUSED, ended.take());
    for (int i = 0; i < MAX; i++) {
      assertTrue(answers(sockets.get(i)), "a client that had asked was sent away");
    }
    sockets.getFirst().close();
    // The server may notice a moment later.
    while (!answers(connect())) {
      assertEquals(ConnectionCounts.End.REFUSED, ended.take());
    }
  }
}
