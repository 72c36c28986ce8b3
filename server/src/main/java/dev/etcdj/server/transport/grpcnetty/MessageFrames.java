package dev.etcdj.server.transport.grpcnetty;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.concurrent.PromiseNotifier;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;

/// The messages of one HTTP/2 stream that wait for flow control. It cuts them into DATA frames as
/// etcd does: a message begins a frame, and is split only if it exceeds a frame or the client's
/// window is short. Netty would join what waits, and some clients decode one message per frame.
///
/// The sender bounds what waits here, by the promises of its writes.
@OwnedBy("event-loop")
final class MessageFrames implements Http2RemoteFlowController.FlowControlled {
  /// Of a gRPC message: whether it is compressed, and its length.
  private static final int PREFIX_BYTES = 5;

  /// Every client accepts frames of this size.
  private static final int FRAME_BYTES = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

  private final Http2ConnectionEncoder encoder;
  private final Http2Stream stream;
  private final Position position;
  private final Queue<Write> writes = new ArrayDeque<>(2);
  private int size;

  private record Write(ByteBuf data, ChannelPromise promise) {}

  /// Where a stream is in its current message, which may span several writes.
  static final class Position {
    private final boolean prefixed;
    private long messageBytesLeft;

    /// @param prefixed true for gRPC's messages; otherwise each write is a message
    Position(boolean prefixed) {
      this.prefixed = prefixed;
    }

    /// The length of the message that begins `data`. No write ends within a prefix.
    private long messageBytes(ByteBuf data) {
      return prefixed
          ? PREFIX_BYTES + data.getUnsignedInt(data.readerIndex() + 1)
          : data.readableBytes();
    }
  }

  /// @param data not empty; it is released here
  /// @param promise completes when all of `data` has reached the socket
  MessageFrames(
      Http2ConnectionEncoder encoder,
      Http2Stream stream,
      Position position,
      ByteBuf data,
      ChannelPromise promise) {
    this.encoder = encoder;
    this.stream = stream;
    this.position = position;
    writes.add(new Write(data, promise));
    size = data.readableBytes();
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public boolean merge(ChannelHandlerContext ctx, Http2RemoteFlowController.FlowControlled next) {
    if (!(next instanceof MessageFrames later)) {
      return false;
    }
    writes.addAll(later.writes);
    size += later.size;
    return true;
  }

  /// `allowedBytes` is the stream's share of this flush. The last frame may go beyond it, because
  /// the controller subtracts what was really written.
  @Override
  public void write(ChannelHandlerContext ctx, int allowedBytes) {
    int sizeAtShare = Math.max(0, size - allowedBytes);
    int sizeAtWindow = Math.max(0, size - Math.max(allowedBytes, spareWindow(ctx)));
    while (size > sizeAtShare) {
      writeNext(ctx, size - sizeAtShare, size - sizeAtWindow);
      if (size > sizeAtShare && position.prefixed && position.messageBytesLeft == 0) {
        writeShortMessages(ctx, size - sizeAtShare, size - sizeAtWindow);
      }
    }
  }

  /// The window that this stream can use whatever its share is. The controller has promised shares
  /// of the connection's window to the other streams, and would exceed that window to keep them.
  /// All shares together are at most what the channel buffers.
  private int spareWindow(ChannelHandlerContext ctx) {
    Http2RemoteFlowController windows = encoder.flowController();
    Http2Connection connection = encoder.connection();
    int promised =
        connection.numActiveStreams() == 1
            ? 0
            : ctx.channel().config().getWriteBufferHighWaterMark() + 1;
    return Math.min(
        windows.windowSize(stream), windows.windowSize(connection.connectionStream()) - promised);
  }

  /// Gives the next message, or whole frames of it, to Netty's frame writer.
  private void writeNext(ChannelHandlerContext ctx, int share, int window) {
    if (position.messageBytesLeft == 0) {
      position.messageBytesLeft = position.messageBytes(writes.element().data);
    }
    long wholeFrames = Math.ceilDiv(share, FRAME_BYTES) * (long) FRAME_BYTES;
    int bytes = (int) Math.min(Math.min(position.messageBytesLeft, wholeFrames), window);
    position.messageBytesLeft -= bytes;
    ChannelPromise written = newPromise(ctx);
    var _ =
        encoder.frameWriter().writeData(ctx, stream.id(), take(bytes, written), 0, false, written);
  }

  /// Takes the next bytes, which may come from several writes.
  private ByteBuf take(int bytes, ChannelPromise written) {
    ByteBuf data = writes.element().data;
    int step = Math.min(bytes, data.readableBytes());
    ByteBuf first = data.readRetainedSlice(step);
    consumed(step, written);
    return step == bytes ? first : Unpooled.wrappedBuffer(first, take(bytes - step, written));
  }

  /// Frames the short messages at the start of the first write in one buffer. The frame writer
  /// would take two buffers and three promises for each of them. NIO's views spare the checks of
  /// the reference count, which Netty makes at each access.
  private void writeShortMessages(ChannelHandlerContext ctx, int share, int window) {
    ByteBuf data = writes.element().data;
    int limit = Math.min(window, data.readableBytes());
    ByteBuffer in = data.nioBuffer().slice();
    int bytes = 0;
    int count = 0;
    while (bytes < share && bytes < limit) {
      long length = PREFIX_BYTES + Integer.toUnsignedLong(in.getInt(bytes + 1));
      if (length > FRAME_BYTES || bytes + length > limit) {
        break;
      }
      bytes += (int) length;
      count++;
    }
    if (count < 2) {
      return;
    }
    int framedBytes = bytes + count * Http2CodecUtil.FRAME_HEADER_LENGTH;
    ByteBuf frames = ctx.alloc().directBuffer(framedBytes).writerIndex(framedBytes);
    ByteBuffer out = frames.nioBuffer();
    int streamId = stream.id();
    for (int at = 0; at < bytes; ) {
      int length = PREFIX_BYTES + in.getInt(at + 1);
      // Length, type, flags and stream (RFC 9113, 4.1).
      out.putInt(length << 8 | Http2FrameTypes.DATA).put((byte) 0).putInt(streamId);
      out.put(out.position(), in, at, length).position(out.position() + length);
      at += length;
    }
    data.skipBytes(bytes);
    ChannelPromise written = newPromise(ctx);
    consumed(bytes, written);
    var _ = ctx.write(frames, written);
  }

  /// After a frame that was lost, the client would take the next bytes for its content.
  private static ChannelPromise newPromise(ChannelHandlerContext ctx) {
    return ctx.newPromise().addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  /// Counts bytes that were read from the first write, and drops that write if they were its last.
  private void consumed(int bytes, ChannelPromise written) {
    size -= bytes;
    if (!writes.element().data.isReadable()) {
      Write done = writes.remove();
      done.data.release();
      written.addListener(new PromiseNotifier<>(false, done.promise));
    }
  }

  @Override
  public void error(ChannelHandlerContext ctx, Throwable cause) {
    for (Write each = writes.poll(); each != null; each = writes.poll()) {
      each.data.release();
      each.promise.tryFailure(cause);
    }
    // The stream is open if a write has thrown. Its client must not wait for the rest.
    if (stream.state().localSideOpen()) {
      var _ = ctx.close();
    }
  }

  @Override
  public void writeComplete() {}
}
