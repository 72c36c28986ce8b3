package dev.etcdj.server.transport.direct;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import io.grpc.Attributes;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Picks from a connection's frames the streams of keepalives, and the unary calls whose request is
/// one frame. It holds a unary call's headers back until the next frame of the stream tells; all
/// other calls then begin in gRPC's server as if nothing stood between.
///
/// grpc-java often ends the stream with an empty frame of its own, so a short request is held too.
///
/// Holds [#MAX_HELD] calls at most, each for [#HOLD_MILLIS] to twice that. Beyond
/// either, a call goes to gRPC's server.
@OwnedBy("event-loop")
public final class DirectCalls extends Http2FrameListenerDecorator {
  private static final int MAX_HELD = 128;
  private static final long HOLD_MILLIS = 100;
  private static final int MAX_HELD_REQUEST_BYTES = 4 << 10;

  /// @param request a copy on the heap, which needs no release. Flow control counts it as
  ///     unconsumed
  private record Held(RequestHead head, @Nullable ByteBuf request) {}

  private final ChannelHandlerContext context;
  private final Http2ConnectionHandler codec;
  private final Http2Connection connection;
  private final DirectMethods methods;
  private final Attributes attributes;
  private final AnswerWriter answers;
  private final Http2Connection.PropertyKey callKey;
  private final Map<Integer, Held> held = new HashMap<>();
  private boolean timing;

  private DirectCalls(
      ChannelHandlerContext context,
      Http2ConnectionHandler codec,
      DirectMethods methods,
      Attributes attributes) {
    super(codec.decoder().frameListener());
    this.context = context;
    this.codec = codec;
    this.connection = codec.connection();
    this.methods = methods;
    this.attributes = attributes;
    this.answers = new AnswerWriter(context, codec);
    this.callKey = connection.newKey();
  }

  /// Before the first frame of a connection.
  ///
  /// @param context of gRPC's HTTP/2 codec
  /// @param attributes of the connection, for its calls
  public static void install(
      ChannelHandlerContext context, GrpcCodec grpc, DirectMethods methods, Attributes attributes) {
    Http2ConnectionHandler codec = grpc.handler();
    DirectCalls calls = new DirectCalls(context, codec, methods, attributes);
    codec.decoder().frameListener(calls);
    grpc.onAbort(calls::aborted);
    codec
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                calls.closed(stream);
              }
            });
  }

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
    if (ends && callOf(id) != null) {
      throw Http2Exception.streamError(id, Http2Error.PROTOCOL_ERROR, "a request has no trailers");
    }
    RequestHead head = ends ? null : RequestHead.of(methods, headers);
    if (head != null && !head.isUnary()) {
      startStream(connection.stream(id), head);
      return;
    }
    if (head == null || held.size() == MAX_HELD) {
      passOn(id, held.remove(id));
      listener.onHeadersRead(ctx, id, headers, dependency, weight, exclusive, padding, ends);
      return;
    }
    held.put(id, new Held(head, null));
    if (!timing) {
      passOnLater(id);
    }
  }

  @Override
  public int onDataRead(ChannelHandlerContext ctx, int id, ByteBuf data, int padding, boolean ends)
      throws Http2Exception {
    Held begun = held.remove(id);
    if (begun == null && callOf(id) instanceof DirectStreamCall<?, ?> call) {
      call.received(data, padding, ends);
      return 0;
    }
    if (begun != null) {
      ByteBuf request = begun.request();
      if (request != null && ends && !data.isReadable()) {
        return startUnary(id, begun.head(), request) + padding;
      }
      if (request == null && isOnePlainMessage(data)) {
        if (ends) {
          return startUnary(id, begun.head(), data) + padding;
        }
        if (data.readableBytes() <= MAX_HELD_REQUEST_BYTES) {
          held.put(id, new Held(begun.head(), Unpooled.wrappedBuffer(ByteBufUtil.getBytes(data))));
          return padding;
        }
      }
    }
    passOn(id, begun);
    return listener.onDataRead(ctx, id, data, padding, ends);
  }

  /// @return the bytes consumed
  private int startUnary(int id, RequestHead head, ByteBuf data) {
    int consumed = data.readableBytes();
    Http2Stream stream = connection.stream(id);
    var tracer = methods.tracer(head.method().getMethodDescriptor(), head.metadata());
    var call = new DirectUnaryCall<>(head.method(), stream, attributes, tracer, answers);
    stream.setProperty(callKey, call);
    call.start(head, data.skipBytes(AnswerBody.PREFIX_BYTES));
    return consumed;
  }

  private void startStream(Http2Stream stream, RequestHead head) {
    var tracer = methods.tracer(head.method().getMethodDescriptor(), head.metadata());
    var call = new DirectStreamCall<>(head.method(), stream, attributes, tracer, answers, methods);
    stream.setProperty(callKey, call);
    call.start(head);
  }

  private @Nullable DirectCall<?, ?> callOf(int id) {
    Http2Stream stream = connection.stream(id);
    return stream == null ? null : stream.getProperty(callKey);
  }

  private void aborted(Http2Stream stream, Status why) {
    DirectCall<?, ?> call = stream.getProperty(callKey);
    if (call != null) {
      call.aborted(why);
    }
  }

  private static boolean isOnePlainMessage(ByteBuf data) {
    int length = data.readableBytes() - AnswerBody.PREFIX_BYTES;
    int at = data.readerIndex();
    return length >= 0 && data.getByte(at) == 0 && data.getInt(at + 1) == length;
  }

  private void passOn(int id, @Nullable Held begun) throws Http2Exception {
    // gRPC would never hear of the end of a stream that was reset before it knew it.
    if (begun == null || connection.stream(id).isResetSent()) {
      return;
    }
    listener.onHeadersRead(
        context,
        id,
        begun.head().headers(),
        0,
        Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT,
        false,
        0,
        false);
    if (begun.request() != null) {
      // gRPC returns the bytes to the window itself, when it has read them.
      var _ = listener.onDataRead(context, id, begun.request(), 0, false);
    }
  }

  /// A stream with a higher ID begins later, so its time is not over yet.
  private void passOnLater(int lastId) {
    timing = true;
    var _ =
        context.executor().schedule(() -> passOnUpTo(lastId), HOLD_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void passOnUpTo(int lastId) {
    timing = false;
    for (int id : List.copyOf(held.keySet())) {
      try {
        if (id <= lastId) {
          passOn(id, held.remove(id));
        }
      } catch (Http2Exception failure) {
        codec.onError(context, false, failure);
      }
    }
    if (!held.isEmpty()) {
      passOnLater(Collections.max(held.keySet()));
    }
  }

  @Override
  public void onPingRead(ChannelHandlerContext ctx, long data) throws Http2Exception {
    answers.involveCodec();
    listener.onPingRead(ctx, data);
  }

  @Override
  public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
      throws Http2Exception {
    answers.involveCodec();
    listener.onSettingsRead(ctx, settings);
  }

  private void closed(Http2Stream stream) {
    DirectCall<?, ?> call = stream.getProperty(callKey);
    if (call != null) {
      call.streamClosed();
    } else {
      held.remove(stream.id());
    }
  }
}
