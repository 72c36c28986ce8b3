package dev.etcdj.server.transport.direct;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.ChannelTasks;
import dev.etcdj.server.transport.call.Gzip;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import dev.etcdj.server.transport.grpcnetty.RawMetadata;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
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
/// Bounded by the open calls: each has one answer, or is not ready while one waits.
@OwnedBy("event-loop")
final class AnswerWriter implements Runnable {
  private static final Http2Headers HEADERS =
      ReadOnlyHttp2Headers.serverHeaders(
          false,
          AsciiString.of("200"),
          AsciiString.of("content-type"),
          AsciiString.of("application/grpc"));

  private static final Http2Headers GZIP_HEADERS =
      ReadOnlyHttp2Headers.serverHeaders(
          false,
          AsciiString.of("200"),
          AsciiString.of("content-type"),
          AsciiString.of("application/grpc"),
          AsciiString.of("grpc-encoding"),
          AsciiString.of(Gzip.NAME));

  private final ChannelHandlerContext context;
  private final EventExecutor loop;
  private final GrpcCodec grpc;
  private final Http2ConnectionHandler codec;
  private final Http2RemoteFlowController windows;
  private final Queue<DirectUnaryCall<?, ?>> due = new ArrayDeque<>();
  private boolean scheduled;

  /// Whether the next headers have to go through the codec.
  private boolean codecIsDue;

  AnswerWriter(ChannelHandlerContext context, GrpcCodec grpc) {
    this.context = context;
    this.loop = context.executor();
    this.grpc = grpc;
    this.codec = grpc.handler();
    this.windows = codec.encoder().flowController();
  }

  EventExecutor loop() {
    return loop;
  }

  /// Queues `task` on the loop, and closes the connection if it throws. Any thread.
  void execute(Runnable task) {
    ChannelTasks.execute(context.channel(), task);
  }

  /// Any thread.
  ByteBufAllocator allocator() {
    return context.alloc();
  }

  /// Has the codec write the next headers. After the client's settings, it must confirm a new size
  /// of the header table in the next block (RFC 7541, 4.2).
  void involveCodec() {
    codecIsDue = true;
  }

  /// Takes a call that has its answer. Any thread.
  void add(DirectUnaryCall<?, ?> call) {
    if (!loop.inEventLoop()) {
      execute(() -> add(call));
      return;
    }
    due.add(call);
    flushSoon();
  }

  private void flushSoon() {
    if (!scheduled) {
      scheduled = true;
      execute(this);
    }
  }

  @Override
  public void run() {
    scheduled = false;
    for (DirectUnaryCall<?, ?> call = due.poll(); call != null; call = due.poll()) {
      call.write();
    }
    codec.flush(context);
  }

  /// @return done when the last frame has reached the socket
  ChannelFuture write(Http2Stream stream, @Nullable AnswerBody body, Status status) {
    if (body == null) {
      return writeStatus(stream, status);
    }
    if (status.isOk() && body instanceof AnswerBody.Framed whole && takeWindow(stream, whole)) {
      if (codecIsDue) {
        writeHeadersOnce(stream, HEADERS);
      }
      ChannelFuture written = context.write(whole.frames(stream));
      codec.closeStreamLocal(stream.headersSent(false), written);
      return written.addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    }
    writeHeadersOnce(stream, HEADERS);
    var _ = writeData(stream, body);
    return writeHeaders(stream, RawMetadata.trailers(status), true);
  }

  /// Sends the next bytes of a unary response, after [#open]. [#write] sends the rest.
  ///
  /// @return done when they have reached the socket
  ChannelFuture writePart(Http2Stream stream, ByteBuf part) {
    flushSoon();
    return writeData(stream, part);
  }

  private void writeHeadersOnce(Http2Stream stream, Http2Headers headers) {
    if (!stream.isHeadersSent()) {
      var _ = writeHeaders(stream, headers, false);
    }
  }

  /// Sends the response headers, unless they were sent.
  void open(Http2Stream stream, boolean compressed) {
    writeHeadersOnce(stream, compressed ? GZIP_HEADERS : HEADERS);
    flushSoon();
  }

  /// Sends a message of a stream that is open.
  ///
  /// @return null when it is on its way; else done when it has reached the socket
  @Nullable ChannelFuture writeMessage(Http2Stream stream, AnswerBody body) {
    flushSoon();
    if (!(body instanceof AnswerBody.Framed whole) || !takeWindow(stream, whole)) {
      return writeData(stream, body);
    }
    shrinkWindow(stream, body);
    var _ = context.write(whole.dataFrame(stream), context.voidPromise());
    return null;
  }

  /// Ends a stream, behind the messages that wait.
  ///
  /// @return done when the status has reached the socket
  ChannelFuture close(Http2Stream stream, Status status) {
    flushSoon();
    return writeStatus(stream, status);
  }

  private ChannelFuture writeStatus(Http2Stream stream, Status status) {
    Http2Headers trailers = RawMetadata.trailers(status);
    return writeHeaders(stream, stream.isHeadersSent() ? trailers : trailers.add(HEADERS), true);
  }

  /// Whether the port has opened the stream's window for a long request, which has its memory then.
  boolean hasOpened(Http2Stream stream) {
    var received = codec.decoder().flowController();
    return received.initialWindowSize(stream) > received.initialWindowSize();
  }

  /// Lets the client send `bytes` more.
  void giveWindow(Http2Stream stream, int bytes) {
    try {
      if (codec.decoder().flowController().consumeBytes(stream, bytes)) {
        flushSoon();
      }
    } catch (Http2Exception failure) {
      codec.onError(context, false, failure);
    }
  }

  private ChannelFuture writeData(Http2Stream stream, AnswerBody body) {
    ChannelFuture last = context.newSucceededFuture();
    for (ByteBuf data : body.data()) {
      last = writeData(stream, data);
    }
    return last;
  }

  private ChannelFuture writeData(Http2Stream stream, ByteBuf data) {
    return grpc.writeMessages(context, stream, data);
  }

  /// Whether the body can be sent now, without passing others that wait for the window.
  private boolean takeWindow(Http2Stream stream, AnswerBody body) {
    Http2Stream all = codec.connection().connectionStream();
    int room = Math.min(windows.windowSize(stream), windows.windowSize(all));
    if (room < body.dataBytes() || !windows.isWritable(stream) || waitsForWindow(stream)) {
      return false;
    }
    shrinkWindow(all, body);
    return true;
  }

  private void shrinkWindow(Http2Stream stream, AnswerBody by) {
    try {
      windows.incrementWindowSize(stream, -by.dataBytes());
    } catch (Http2Exception overflow) {
      throw new IllegalStateException("a window overflows as it shrinks", overflow);
    }
  }

  private ChannelFuture writeHeaders(Http2Stream stream, Http2Headers headers, boolean ends) {
    // Trailers may have to wait behind data, while other headers pass them.
    codecIsDue &= waitsForWindow(stream);
    return codec
        .encoder()
        .writeHeaders(context, stream.id(), headers, 0, ends, context.newPromise());
  }

  private boolean waitsForWindow(Http2Stream stream) {
    return windows.hasFlowControlled(stream);
  }
}
