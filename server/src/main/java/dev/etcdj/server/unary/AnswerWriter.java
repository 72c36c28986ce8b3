package dev.etcdj.server.unary;

import dev.etcdj.proto.check.OwnedBy;
import io.grpc.InternalMetadata;
import io.grpc.InternalStatus;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Writes the answers of one connection, with one flush for all of a turn. A short answer for which
/// the client has room goes out as ready frames; all others go through the codec's flow control.
///
/// Bounded by the open calls: each has one answer.
@OwnedBy("event-loop")
final class AnswerWriter implements Runnable {
  private static final Http2Headers HEADERS =
      ReadOnlyHttp2Headers.serverHeaders(
          false,
          AsciiString.of("200"),
          AsciiString.of("content-type"),
          AsciiString.of("application/grpc"));

  private final ChannelHandlerContext context;
  private final EventExecutor loop;
  private final Http2ConnectionHandler codec;
  private final Http2RemoteFlowController windows;
  private final Queue<DirectCall<?, ?>> due = new ArrayDeque<>();
  private boolean scheduled;
  private boolean codecIsDue;

  AnswerWriter(ChannelHandlerContext context, Http2ConnectionHandler codec) {
    this.context = context;
    this.loop = context.executor();
    this.codec = codec;
    this.windows = codec.encoder().flowController();
  }

  EventExecutor loop() {
    return loop;
  }

  /// Any thread.
  ByteBufAllocator allocator() {
    return context.alloc();
  }

  /// Has the codec write the next headers. After a ping, because gRPC's server takes pings for a
  /// flood unless it sees answers between them. After settings, because a new size of the header
  /// table has to be confirmed in the next block (RFC 7541, 4.2).
  void involveCodec() {
    codecIsDue = true;
  }

  /// Takes a call that has its answer. Any thread.
  void add(DirectCall<?, ?> call) {
    if (!loop.inEventLoop()) {
      loop.execute(() -> add(call));
      return;
    }
    due.add(call);
    if (!scheduled) {
      scheduled = true;
      loop.execute(this);
    }
  }

  @Override
  public void run() {
    scheduled = false;
    for (DirectCall<?, ?> call = due.poll(); call != null; call = due.poll()) {
      call.write();
    }
    codec.flush(context);
  }

  /// @return done when the last frame has reached the socket
  ChannelFuture write(Http2Stream stream, @Nullable AnswerBody body, Status status) {
    if (body == null) {
      return writeHeaders(stream, trailers(status).add(HEADERS), true);
    }
    if (status.isOk() && body instanceof AnswerBody.Framed whole && takeWindow(stream, whole)) {
      if (codecIsDue) {
        var _ = writeHeaders(stream, HEADERS, false);
      }
      ChannelFuture written = context.write(whole.frames(stream));
      codec.closeStreamLocal(stream.headersSent(false), written);
      return written.addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
    var _ = writeHeaders(stream, HEADERS, false);
    for (ByteBuf data : body.data()) {
      var _ = codec.encoder().writeData(context, stream.id(), data, 0, false, context.newPromise());
    }
    return writeHeaders(stream, trailers(status), true);
  }

  /// Whether the body can be sent now, without passing others that wait for the window.
  private boolean takeWindow(Http2Stream stream, AnswerBody body) {
    Http2Stream all = codec.connection().connectionStream();
    int room = Math.min(windows.windowSize(stream), windows.windowSize(all));
    if (room < body.dataBytes() || !windows.isWritable(stream)) {
      return false;
    }
    try {
      windows.incrementWindowSize(all, -body.dataBytes());
      return true;
    } catch (Http2Exception overflow) {
      throw new IllegalStateException("a window overflows as it shrinks", overflow);
    }
  }

  private ChannelFuture writeHeaders(Http2Stream stream, Http2Headers headers, boolean ends) {
    codecIsDue = false;
    return codec
        .encoder()
        .writeHeaders(context, stream.id(), headers, 0, ends, context.newPromise());
  }

  private static Http2Headers trailers(Status status) {
    Metadata metadata = new Metadata();
    metadata.put(InternalStatus.CODE_KEY, status);
    if (status.getDescription() != null) {
      metadata.put(InternalStatus.MESSAGE_KEY, status.getDescription());
    }
    byte[][] pairs = InternalMetadata.serialize(metadata);
    Http2Headers trailers = new DefaultHttp2Headers(false);
    for (int at = 0; at < pairs.length; at += 2) {
      trailers.add(new AsciiString(pairs[at], false), new AsciiString(pairs[at + 1], false));
    }
    return trailers;
  }

  boolean waitsForWindow(Http2Stream stream) {
    return windows.hasFlowControlled(stream);
  }

  /// Gives up a call whose time is over, as gRPC's server does. The port adds the reason.
  void reset(Http2Stream stream) {
    var _ = codec.resetStream(context, stream.id(), Http2Error.CANCEL.code(), context.newPromise());
    codec.flush(context);
  }
}
