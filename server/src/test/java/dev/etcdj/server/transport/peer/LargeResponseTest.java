package dev.etcdj.server.transport.peer;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: a large response between members is built only when its memory is reserved, gives
/// that memory back, and is copied a fixed number of times by its receiver (LEASE-90..92).
///
/// Method: a real peer port and client, with a budget that the test controls.
@Timeout(60)
class LargeResponseTest {
  private static final int BYTES = 16 << 20;

  private record Wish(long bytes, Consumer<Runnable> granted, Runnable refused) {}

  private final TestMember member = new TestMember(1);
  private final byte[] body = new byte[BYTES];
  private final BlockingQueue<Wish> wishes = new LinkedBlockingQueue<>();
  private final AtomicBoolean built = new AtomicBoolean();
  private final CountDownLatch released = new CountDownLatch(1);

  LargeResponseTest() {
    new Random(1).nextBytes(body);
  }

  @AfterEach
  void close() {
    member.close();
  }

  private void serve(long timeoutMillis) {
    member.server.answer(
        "/large",
        (_, response) ->
            response.reserve(
                BYTES,
                () -> {
                  built.set(true);
                  response.done(200, body);
                }),
        (bytes, _, granted, refused) -> wishes.add(new Wish(bytes, granted, refused)),
        TimeUnit.MILLISECONDS.toNanos(timeoutMillis));
  }

  private CompletableFuture<PeerClient.Response> post() {
    return member.transport.client().call(member.url, "POST", "/large", new byte[0], "", 0, BYTES);
  }

  @Test
  void theResponseIsBuiltAfterTheGrantAndGivesItBack() throws Exception {
    serve(60_000);
    var call = post();
    Wish wish = wishes.take();
    assertEquals(BYTES, wish.bytes());
    assertFalse(built.get());
    wish.granted().accept(released::countDown);
    assertArrayEquals(body, call.get().body());
    released.await();
  }

  @Test
  void aRefusedResponseIsNotBuilt() throws Exception {
    serve(60_000);
    var call = post();
    wishes.take().refused().run();
    assertEquals(503, call.get().status());
    assertFalse(built.get());
  }

  @Test
  void aMemberThatDoesNotReadLosesTheMemory() throws Exception {
    serve(100);
    try (Socket socket = new Socket()) {
      socket.setReceiveBufferSize(4_096);
      socket.connect(new InetSocketAddress("127.0.0.1", member.url.getPort()));
      String request = "POST /large HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      wishes.take().granted().accept(released::countDown);
      assertTrue(released.await(30, TimeUnit.SECONDS));
    }
  }

  @Test
  void theReceiverDoesNotCopyTheBodyForEachPiece() {
    EmbeddedChannel channel = new EmbeddedChannel();
    ClientConnection connection = new ClientConnection(_ -> {});
    connection.setUp(channel);
    var call =
        connection.send(
            new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/large"), BYTES);
    channel.runPendingTasks();
    String head = "HTTP/1.1 200 OK\r\nContent-Length: " + BYTES + "\r\n\r\n";
    channel.writeInbound(Unpooled.copiedBuffer(head, StandardCharsets.US_ASCII));

    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int at = 0; at < BYTES; at += 1 << 16) {
      channel.writeInbound(Unpooled.wrappedBuffer(body, at, 1 << 16));
    }
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertArrayEquals(body, call.join().body());
    assertTrue(allocated < 4L * BYTES, allocated + " bytes");
    channel.finishAndReleaseAll();
  }
}
