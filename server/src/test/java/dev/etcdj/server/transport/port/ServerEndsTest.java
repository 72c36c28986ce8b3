package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Each way in which a port ends what clients have there. None looks like a client's own cancel
/// (MAINT-82): Go's watch does not come back from that.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ServerEndsTest {
  private static final long SHORT = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long LONG = TimeUnit.SECONDS.toNanos(30);

  private final EventLoops loops = new EventLoops("test-ends", 2);
  private final CompletableFuture<StreamObserver<RangeResponse>> range = new CompletableFuture<>();
  private final CompletableFuture<StreamObserver<WatchResponse>> watch = new CompletableFuture<>();
  private final CompletableFuture<Void> slowAsked = new CompletableFuture<>();
  private final CompletableFuture<HttpReply> slow = new CompletableFuture<>();
  private ClientPort port;
  private ManagedChannel grpc;
  private int number;

  private void open(GrpcConfig config) throws IOException {
    open(config, 100);
  }

  private void open(GrpcConfig config, int connections) throws IOException {
    Router router = new Router();
    router.add(
        "GET",
        "/slow",
        new Route.Buffered(
            0,
            _ -> {
              slowAsked.complete(null);
              return slow;
            }));
    port =
        TestPorts.open(
            loops,
            ListenPoint.of(List.of(URI.create("http://127.0.0.1:0"))),
            null,
            new ClientPort.Served(
                List.of(new Kv().bindService(), new Watch().bindService()),
                router,
                List.of(),
                new RequestMemory(64 << 20),
                true),
            new ClientPort.Limits(
                new ConnectionLimit("client", connections, ConnectionCounts.NONE),
                1 << 20,
                config));
    number = ((InetSocketAddress) port.addresses().getFirst()).getPort();
    grpc = NettyChannelBuilder.forAddress("127.0.0.1", number).usePlaintext().build();
  }

  @BeforeEach
  void open() throws IOException {
    open(GrpcConfig.DEFAULT);
  }

  @AfterEach
  void close() {
    close(port);
    loops.close();
  }

  private void close(ClientPort opened) {
    grpc.shutdownNow();
    opened.close();
  }

  private CompletableFuture<Status> openWatch() {
    return openWatch(new Metadata());
  }

  private CompletableFuture<Status> openWatch(Metadata headers) {
    CompletableFuture<Status> ended = new CompletableFuture<>();
    StreamObserver<WatchRequest> _ =
        WatchGrpc.newStub(grpc)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse value) {}

                  @Override
                  public void onError(Throwable failure) {
                    ended.complete(Status.fromThrowable(failure));
                  }

                  @Override
                  public void onCompleted() {
                    ended.complete(Status.OK);
                  }
                });
    watch.join();
    return ended;
  }

  @Test
  void whileItDrainsCallsAreAnsweredAndStreamsEnd() throws Exception {
    CompletableFuture<Status> ended = openWatch();
    var answer = KVGrpc.newFutureStub(grpc).range(RangeRequest.getDefaultInstance());
    range.join();
    try (Socket http = new Socket("127.0.0.1", number)) {
      http.getOutputStream()
          .write("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1));
      slowAsked.join();
      CompletableFuture<Void> drained =
          CompletableFuture.runAsync(
              () ->
                  port.drain(
                      () -> watch.join().onError(Status.UNAVAILABLE.asRuntimeException()), LONG));
      assertEquals(Status.Code.UNAVAILABLE, ended.join().getCode());
      assertFalse(drained.isDone());
      range.join().onNext(RangeResponse.newBuilder().setCount(3).build());
      range.join().onCompleted();
      assertEquals(3, answer.get().getCount());
      slow.complete(HttpReply.json(200, "{}"));
      String text = new String(http.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
      assertTrue(text.startsWith("HTTP/1.1 200 OK"), text);
      drained.get(10, TimeUnit.SECONDS);
    }
  }

  @Test
  void whatDoesNotFinishEndsWithItsConnection() throws Exception {
    CompletableFuture<Status> ended = openWatch();
    var answer = KVGrpc.newFutureStub(grpc).range(RangeRequest.getDefaultInstance());
    range.join();
    port.drain(() -> {}, SHORT);
    port.close();
    assertEquals(Status.Code.UNAVAILABLE, ended.join().getCode());
    ExecutionException failure = assertThrows(ExecutionException.class, answer::get);
    assertEquals(Status.Code.UNAVAILABLE, Status.fromThrowable(failure).getCode());
  }

  /// A client that was suspended reads what the server wrote when it gave the connection up.
  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aClientThatDidNotAnswerPingsIsNotToldThatItHadCancelled() throws Exception {
    close(port);
    open(new GrpcConfig(1, SHORT, SHORT, 1_000));
    try (Socket client = new Socket("127.0.0.1", number)) {
      client.getOutputStream().write(openStream());
      List<String> frames = framesOf(client);
      assertTrue(frames.contains("ping"), "" + frames);
      assertTrue(frames.contains("goaway"), "" + frames);
      assertFalse(frames.contains("reset 8"), "" + frames);
    }
  }

  @Test
  void aConnectionForWhichThereIsNoPlaceIsUnavailable() throws Exception {
    close(port);
    open(GrpcConfig.DEFAULT, 1);
    CompletableFuture<Status> kept = openWatch();
    ManagedChannel late =
        NettyChannelBuilder.forAddress("127.0.0.1", number).usePlaintext().build();
    var answer = KVGrpc.newFutureStub(late).range(RangeRequest.getDefaultInstance());
    ExecutionException failure = assertThrows(ExecutionException.class, answer::get);
    assertEquals(Status.Code.UNAVAILABLE, Status.fromThrowable(failure).getCode());
    assertFalse(kept.isDone());
    late.shutdownNow();
  }

  /// The server's clock may say so first. The client of this test has no clock of its own.
  @Test
  void aDeadlineThatPassesIsNamed() throws Exception {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("grpc-timeout", Metadata.ASCII_STRING_MARSHALLER), "200m");
    Status watched = openWatch(headers).join();
    assertEquals(Status.Code.DEADLINE_EXCEEDED, watched.getCode(), "" + watched);
    KVGrpc.KVFutureStub kv =
        KVGrpc.newFutureStub(grpc)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    var answer = kv.range(RangeRequest.getDefaultInstance());
    Status read = Status.fromThrowable(assertThrows(ExecutionException.class, answer::get));
    assertEquals(Status.Code.DEADLINE_EXCEEDED, read.getCode(), "" + read);
    assertEquals("context deadline exceeded", read.getDescription());
  }

  /// Preface, settings and the head of one watch.
  private static byte[] openStream() throws IOException {
    ByteArrayOutputStream head = new ByteArrayOutputStream();
    head.write(0x83); // :method POST
    head.write(0x86); // :scheme http
    literal(head, 4, "/etcdserverpb.Watch/Watch"); // :path
    literal(head, 1, "x"); // :authority
    head.write(0x0f); // content-type is 31 = 15 + 16
    literal(head, 16, "application/grpc");
    head.write(0); // a name of its own
    head.write(2);
    head.writeBytes(new byte[] {'t', 'e'});
    head.write(8);
    head.writeBytes("trailers".getBytes(StandardCharsets.ISO_8859_1));
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    all.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1));
    all.write(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0});
    all.write(new byte[] {0, 0, (byte) head.size(), 1, 4, 0, 0, 0, 1});
    all.write(head.toByteArray());
    return all.toByteArray();
  }

  private static void literal(ByteArrayOutputStream out, int name, String value) {
    out.write(name);
    out.write(value.length());
    out.writeBytes(value.getBytes(StandardCharsets.ISO_8859_1));
  }

  /// What comes until the connection ends.
  private static List<String> framesOf(Socket client) throws IOException {
    // The library pings every 10 s at most.
    client.setSoTimeout(30_000);
    DataInputStream in = new DataInputStream(client.getInputStream());
    List<String> frames = new ArrayList<>();
    while (true) {
      int lengthAndType;
      try {
        lengthAndType = in.readInt();
      } catch (EOFException end) {
        return frames;
      }
      in.skipNBytes(5);
      byte[] payload = in.readNBytes(lengthAndType >>> 8);
      frames.add(
          switch (lengthAndType & 0xff) {
            case 3 -> "reset " + payload[3];
            case 6 -> "ping";
            case 7 -> "goaway";
            default -> "other";
          });
    }
  }

  private final class Kv extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
      range.complete(answer);
    }
  }

  private final class Watch extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> answer) {
      watch.complete(answer);
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest value) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }
}
