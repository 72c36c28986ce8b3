package dev.etcdj.server.transport.direct;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import io.grpc.Attributes;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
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
/// Holds the headers of [#MAX_HELD] calls at most, each for [#HOLD_MILLIS] to twice that. Beyond
/// either, a call goes to gRPC's server.
@OwnedBy("event-loop")
public final class DirectCalls extends Http2FrameListenerDecorator {
  private static final int MAX_HELD = 128;
  private static final long HOLD_MILLIS = 100;

  private final ChannelHandlerContext context;
  private final Http2ConnectionHandler codec;
  private final Http2Connection connection;
  private final DirectMethods methods;
  private final Attributes attributes;
  private final AnswerWriter answers;
  private final Http2Connection.PropertyKey callKey;
  private final Map<Integer, RequestHead> held = new HashMap<>();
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
    held.put(id, head);
    if (!timing) {
      passOnLater(id);
    }
  }

  @Override
  public int onDataRead(ChannelHandlerContext ctx, int id, ByteBuf data, int padding, boolean ends)
      throws Http2Exception {
    RequestHead head = held.remove(id);
    if (head == null && callOf(id) instanceof DirectStreamCall<?, ?> call) {

      call.received(data, padding, ends);
      return 0;
    }
    if (head == null || !ends || !isOnePlainMessage(data)) {
      passOn(id, head);
      return listener.onDataRead(ctx, id, data, padding, ends);
    }

    int consumed = data.readableBytes() + padding;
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

  private void passOn(int id, @Nullable RequestHead head) throws Http2Exception {
    // gRPC would never hear of the end of a stream that was reset before it knew it.
    if (head != null && !connection.stream(id).isResetSent()) {
      listener.onHeadersRead(
          context, id, head.headers(), 0, Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT, false, 0, false);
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
