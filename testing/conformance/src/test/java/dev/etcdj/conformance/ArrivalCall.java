package dev.etcdj.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import dev.etcdj.conformance.Arrival.Trait;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2DataFrame;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamFrame;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/// A call that sends its frames as an [Arrival] says. It fails as DATA_LOSS if the response is
/// compressed where etcd's is not, or the reverse. On [Target#loop].
final class ArrivalCall<Q, R> extends ClientCall<Q, R> {
  /// The traits of the calls that got a response message, or a refusal for a bad header. Without
  /// it, a fault of this client would make both servers fail alike and pass.
  static final Set<Trait> EXERCISED = ConcurrentHashMap.newKeySet();

  private static final int PREFIX_BYTES = 5;
  private static final Map<String, String> JSON_PATHS =
      Map.of(
          "Range",
          "/v3/kv/range",
          "Put",
          "/v3/kv/put",
          "DeleteRange",
          "/v3/kv/deleterange",
          "Txn",
          "/v3/kv/txn",
          "LeaseGrant",
          "/v3/lease/grant",
          "LeaseRevoke",
          "/v3/lease/revoke");

  private final ArrivalConnection connection;
  private final MethodDescriptor<Q, R> method;
  private final Arrival arrival;
  private final Deque<Http2StreamFrame> unsent = new ArrayDeque<>();
  private final Http2Headers received = new DefaultHttp2Headers(false);
  private final ByteBuf body = Unpooled.buffer();
  private Listener<R> listener = new Listener<>() {};
  private @Nullable Http2StreamChannel stream;
  private boolean pausing;
  private boolean closed;

  ArrivalCall(ArrivalConnection connection, MethodDescriptor<Q, R> method, long seed) {
    this.connection = connection;
    this.method = method;
    // etcd serves JSON over HTTP/2 only with TLS, and refuses bad headers in gRPC's form only
    // without. A program relies on its writes, so only reads are refused.
    Set<Trait> impossible = EnumSet.of(connection.isEncrypted() ? Trait.BAD_HEADER : Trait.JSON);
    if (!JSON_PATHS.containsKey(method.getBareMethodName())) {
      impossible.add(Trait.JSON);
    }
    if (!method.getBareMethodName().startsWith("Range")) {
      impossible.add(Trait.BAD_HEADER);
    }
    this.arrival = new Arrival(seed, impossible);
  }

  @Override
  public void start(Listener<R> responses, Metadata metadata) {
    listener = responses;
    boolean json = arrival.has(Trait.JSON);
    Http2Headers headers =
        new DefaultHttp2Headers()
            .method("POST")
            .scheme(connection.isEncrypted() ? "https" : "http")
            .authority("member");
    if (json) {
      headers.path(JSON_PATHS.get(method.getBareMethodName()));
    } else {
      headers
          .path("/" + method.getFullMethodName())
          .set("content-type", "application/grpc")
          .set("te", "trailers");
    }
    for (String name : metadata.keys()) {
      headers.set(
          json ? "grpc-metadata-" + name : name,
          metadata.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)));
    }
    arrival.addHeaders(headers);
    unsent.add(new DefaultHttp2HeadersFrame(headers, false, arrival.nextPadding()));
    var opened = connection.open(new Responses());
    opened.addListener(
        _ -> {
          stream = opened.getNow();
          if (opened.isSuccess()) {
            sendFrames();
          } else {
            close(Status.UNAVAILABLE.withDescription(opened.cause().toString()));
          }
        });
  }

  @Override
  public void sendMessage(Q message) {
    ByteBuf bytes = Unpooled.wrappedBuffer(encode((Message) message));
    while (bytes.isReadable()) {
      ByteBuf frame = bytes.readRetainedSlice(arrival.nextFrameBytes(bytes.readableBytes()));
      unsent.add(
          new DefaultHttp2DataFrame(
              frame, endsWithMessage() && !bytes.isReadable(), arrival.nextPadding()));
    }
    sendFrames();
  }

  private boolean endsWithMessage() {
    return method.getType().clientSendsOneMessage() && !arrival.has(Trait.SEPARATE_END);
  }

  private byte[] encode(Message message) {
    try {
      if (arrival.has(Trait.JSON)) {
        return JsonFormat.printer().preservingProtoFieldNames().print(message).getBytes(UTF_8);
      }
      boolean compressed = arrival.compressesNext();
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      try (OutputStream out = compressed ? new GZIPOutputStream(bytes) : bytes) {
        message.writeTo(out);
      }
      return Bytes.concat(
          new byte[] {(byte) (compressed ? 1 : 0)},
          Ints.toByteArray(bytes.size()),
          bytes.toByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void halfClose() {
    if (!endsWithMessage()) {
      unsent.add(new DefaultHttp2DataFrame(true));
      sendFrames();
    }
  }

  /// Waits until each frame is written, or Netty would merge it with the next.
  private void sendFrames() {
    if (stream != null && !pausing && !closed && !unsent.isEmpty()) {
      pausing = true;
      int millis = arrival.nextPauseMillis();
      stream
          .writeAndFlush(unsent.remove())
          .addListener(_ -> Target.loop().schedule(this::resume, millis, TimeUnit.MILLISECONDS));
    }
  }

  private void resume() {
    pausing = false;
    sendFrames();
  }

  /// Every response is delivered when it arrives.
  @Override
  public void request(int messages) {}

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    close(Status.CANCELLED.withDescription(message));
  }

  private void close(Status status) {
    if (!closed) {
      closed = true;
      Target.loop()
          .execute(
              () -> {
                if (stream != null) {
                  stream.close();
                }
                listener.onClose(status, new Metadata());
              });
    }
  }

  private final class Responses extends SimpleChannelInboundHandler<Http2StreamFrame> {
    @Override
    protected void channelRead0(ChannelHandlerContext ctx, Http2StreamFrame frame)
        throws IOException {
      boolean ends = false;
      if (frame instanceof Http2HeadersFrame headers) {
        received.add(headers.headers());
        ends = headers.isEndStream();
      } else if (frame instanceof Http2DataFrame data) {
        body.writeBytes(data.content());
        ends = data.isEndStream();
      }
      if (!arrival.has(Trait.JSON)) {
        readMessages();
      }
      if (ends) {
        close(arrival.has(Trait.JSON) ? readJson() : readStatus());
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      close(Status.UNAVAILABLE.withDescription("the stream closed without a response"));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      close(Status.DATA_LOSS.withDescription(cause.toString()));
    }
  }

  private void readMessages() throws IOException {
    while (!closed
        && body.readableBytes() >= PREFIX_BYTES
        && body.readableBytes() - PREFIX_BYTES >= body.getInt(body.readerIndex() + 1)) {
      boolean compressed = body.readBoolean();
      ByteBuf bytes = body.readSlice(body.readInt());
      boolean gzip = arrival.has(Trait.GZIP);
      if (compressed != (gzip && bytes.isReadable())
          || received.contains("grpc-encoding", "gzip") != gzip) {
        throw new IOException("gzip call: " + gzip + ", compressed response: " + compressed);
      }
      InputStream message = new ByteBufInputStream(bytes);
      deliver(compressed ? new GZIPInputStream(message) : message);
    }
  }

  private void deliver(InputStream message) throws IOException {
    try (message) {
      listener.onMessage(method.parseResponse(message));
    }
    EXERCISED.addAll(arrival.traits());
  }

  private Status readStatus() {
    String text =
        URLDecoder.decode(received.get("grpc-message", "").toString().replace("+", "%2B"), UTF_8);
    Status status = Status.fromCodeValue(received.getInt("grpc-status"));
    if (arrival.has(Trait.BAD_HEADER)) {
      EXERCISED.add(Trait.BAD_HEADER);
      return status.withDescription("HTTP " + received.status() + ": " + text);
    }
    return status.withDescription(text);
  }

  private Status readJson() throws IOException {
    if (!"200".contentEquals(received.status())) {
      Struct.Builder error = Struct.newBuilder();
      JsonFormat.parser().merge(body.toString(UTF_8), error);
      return Status.fromCodeValue((int) error.getFieldsOrThrow("code").getNumberValue())
          .withDescription(error.getFieldsOrThrow("message").getStringValue());
    }
    Message.Builder response =
        ((Message) method.parseResponse(InputStream.nullInputStream())).toBuilder();
    JsonFormat.parser().merge(body.toString(UTF_8), response);
    deliver(response.build().toByteString().newInput());
    return Status.OK;
  }
}
