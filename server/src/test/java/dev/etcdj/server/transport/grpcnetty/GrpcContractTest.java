package dev.etcdj.server.transport.grpcnetty;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Int32Value;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// States what this package assumes about grpc-java beyond its public API. If one of these tests
/// fails after an upgrade of grpc-java, the class that it names needs another way.
///
/// Method: grpc-java's own server and client on a socket, with nothing of ours between them but
/// this package.
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class GrpcContractTest {
  private static final String METHOD = "test.Service/Call";
  private static final Attributes.Key<String> NAME = Attributes.Key.create("name");

  private record Connection(GrpcCodec codec, ChannelHandlerContext context) {}

  private final CompletableFuture<Connection> connection = new CompletableFuture<>();
  private final CompletableFuture<ServerCall<byte[], WireMessage>> call = new CompletableFuture<>();
  private final CompletableFuture<Metadata> metadata = new CompletableFuture<>();
  private final CompletableFuture<Status> closed = new CompletableFuture<>();
  private final List<LogRecord> warnings = new CopyOnWriteArrayList<>();
  private final java.util.logging.Logger grpcLog = java.util.logging.Logger.getLogger("io.grpc");
  private final Handler recorder =
      new Handler() {
        @Override
        public void publish(LogRecord line) {
          if (line.getLevel().intValue() >= java.util.logging.Level.WARNING.intValue()) {
            warnings.add(line);
          }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  /// What the test puts in front of grpc-java's frame listener.
  private volatile java.util.function.UnaryOperator<Http2FrameListener> decorator = next -> next;

  private Server server;
  private RawHttp2 client;

  private static <T> MethodDescriptor.Marshaller<T> marshaller(Function<T, InputStream> stream) {
    return new MethodDescriptor.Marshaller<>() {
      @Override
      public InputStream stream(T value) {
        return stream.apply(value);
      }

      @Override
      public T parse(InputStream in) {
        return null;
      }
    };
  }

  @BeforeEach
  void start() throws IOException {
    grpcLog.addHandler(recorder);
    MethodDescriptor<byte[], WireMessage> method =
        MethodDescriptor.<byte[], WireMessage>newBuilder(
                marshaller(ByteArrayInputStream::new), marshaller(WireStream::new))
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName(METHOD)
            .build();
    ServerCallHandler<byte[], WireMessage> handler =
        (begun, headers) -> {
          metadata.complete(headers);
          call.complete(begun);
          return new ServerCall.Listener<>() {};
        };
    server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress("127.0.0.1", 0), GrpcCodec.credentials(this::firstHandler))
            .withChildOption(ChannelOption.ALLOCATOR, MessageBuffers.INSTANCE)
            .directExecutor()
            .addService(
                ServerServiceDefinition.builder("test.Service").addMethod(method, handler).build())
            .addStreamTracerFactory(
                new ServerStreamTracer.Factory() {
                  @Override
                  public ServerStreamTracer newServerStreamTracer(String name, Metadata headers) {
                    return new ServerStreamTracer() {
                      @Override
                      public void streamClosed(Status status) {
                        closed.complete(status);
                      }
                    };
                  }
                })
            .build()
            .start();
    client = new RawHttp2(server.getPort());
  }

  /// Starts the codec only when bytes have arrived, as the client port does.
  private ChannelHandler firstHandler(GrpcCodec codec) {
    return new ByteToMessageDecoder() {
      @Override
      protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        ChannelHandlerContext context =
            codec.start(ctx, Attributes.newBuilder().set(NAME, "ours").build());
        Http2ConnectionDecoder decoder = codec.handler().decoder();
        decoder.frameListener(decorator.apply(decoder.frameListener()));
        connection.complete(new Connection(codec, context));
        ctx.pipeline().remove(this);
      }
    };
  }

  @AfterEach
  void stop() throws IOException {
    grpcLog.removeHandler(recorder);
    client.close();
    server.shutdownNow();
  }

  private ServerCall<byte[], WireMessage> call(String moreHeaders) throws IOException {
    byte[] more = moreHeaders.getBytes(StandardCharsets.ISO_8859_1);
    client.write(
        RawHttp2.HEADERS,
        RawHttp2.END_HEADERS,
        3,
        com.google.common.primitives.Bytes.concat(RawHttp2.headersOf(METHOD), more));
    client.flush();
    return call.join();
  }

  private void onLoop(Consumer<Connection> task) {
    Connection open = connection.join();
    open.context().executor().submit(() -> task.accept(open)).syncUninterruptibly();
  }

  /// `GrpcCodec.start`, `RawMetadata.key`.
  @Test
  void aCodecThatStartsLateServesCallsWithOurAttributesAndRawHeaders() throws IOException {
    assertEquals("ours", call("\0\u0005token\u0002a\u00ff").getAttributes().get(NAME));
    assertArrayEquals(new byte[] {'a', -1}, metadata.join().get(RawMetadata.key("token")));
  }

  /// `GrpcCodec.abort`.
  @Test
  void aStreamErrorEndsItsCallWithOurStatusAndWithoutAWarning() throws IOException {
    var _ = call("");
    onLoop(
        open ->
            open.codec()
                .abort(
                    open.context(),
                    open.codec().handler().connection().stream(3),
                    Http2Error.ENHANCE_YOUR_CALM,
                    Status.DEADLINE_EXCEEDED));
    assertArrayEquals(new byte[] {0, 0, 0, 11}, client.await(RawHttp2.RST_STREAM).payload());
    assertEquals(Status.Code.DEADLINE_EXCEEDED, closed.join().getCode());
    assertFalse(GrpcCodec.isConnectionLoss(closed.join()));
    assertEquals(List.of(), warnings);
  }

  /// `GrpcCodec.isConnectionLoss`.
  @Test
  void aLostConnectionCanBeToldFromOtherEnds() throws IOException {
    var _ = call("");
    client.await(RawHttp2.SETTINGS);
    client.close();
    assertTrue(GrpcCodec.isConnectionLoss(closed.join()), closed.join().toString());
  }

  /// `GrpcCodec.handler`, as the fast path and the port's deadlines use it.
  @Test
  void aFrameListenerMayKeepAStreamAndAHeaderFromGrpc() throws IOException {
    decorator =
        next ->
            new Http2FrameListenerDecorator(next) {
              @Override
              public void onHeadersRead(
                  ChannelHandlerContext ctx,
                  int id,
                  Http2Headers headers,
                  int dependency,
                  short weight,
                  boolean exclusive,
                  int padding,
                  boolean ends)
                  throws Http2Exception {
                headers.remove(AsciiString.of("grpc-timeout"));
                if (id != 1) {
                  super.onHeadersRead(
                      ctx, id, headers, dependency, weight, exclusive, padding, ends);
                }
              }
            };
    client.call(1, METHOD);
    client.write(RawHttp2.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});
    assertFalse(call("\0\fgrpc-timeout\u00021n").isCancelled());
    assertFalse(metadata.join().containsKey(RawMetadata.key("grpc-timeout")));
    assertEquals(List.of(), warnings);
  }

  /// `PackedMessages`, `MessageBuffers`, `MessageWrites`.
  @Test
  void messagesBehindTheFirstReachTheClientInFramesOfTheirOwn() throws IOException {
    ServerCall<byte[], WireMessage> stream = call("");
    onLoop(
        _ -> {
          PackedMessages packed = new PackedMessages(WireMessage.of(Int32Value.of(1)));
          assertTrue(packed.add(WireMessage.of(Int32Value.of(2))));
          stream.sendHeaders(new Metadata());
          packed.prepare(METHOD, (_, _, _) -> {});
          stream.sendMessage(packed);
        });
    assertArrayEquals(new byte[] {0, 0, 0, 0, 2, 8, 1}, client.await(RawHttp2.DATA).payload());
    assertArrayEquals(new byte[] {0, 0, 0, 0, 2, 8, 2}, client.await(RawHttp2.DATA).payload());
  }

  /// `RawMetadata.of`, `RawMetadata.trailers`.
  @Test
  void metadataConvertsToAndFromBytes() {
    byte[][] pairs = {{'k'}, {'v'}, null, null};
    assertArrayEquals(new byte[] {'v'}, RawMetadata.of(1, pairs).get(RawMetadata.key("k")));
    Http2Headers trailers = RawMetadata.trailers(Status.NOT_FOUND.withDescription("a\nb"));
    assertEquals("5", trailers.get("grpc-status").toString());
    assertEquals("a%0Ab", trailers.get("grpc-message").toString());
  }
}
