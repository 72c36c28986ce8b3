package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.ChannelTasks;
import dev.etcdj.server.transport.call.HeldInput;
import dev.etcdj.server.transport.call.LoopScheduler.ConnectionSlices;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Passes the frames of one HTTP/2 connection to the codec in batches, so that the event loop's
/// scheduler can pause the connection between two batches. One read can hold thousands of frames.
///
/// It also stops reading from a client that does not read its responses, and closes a connection
/// that exceeds its [FrameAllowance]. It buffers at most the bytes of one read. It tells
/// [HeldInput] of a header block that the codec is collecting.
@OwnedBy("event-loop")
final class FrameBatches extends ChannelDuplexHandler {
  private static final Logger LOG = LoggerFactory.getLogger(FrameBatches.class);
  private static final int PREFACE_BYTES = 24;
  private static final int HEADER_BYTES = 9;
  private static final int BATCH_FRAMES = 32;

  /// A batch holds as many requests of 10 KB as small ones. With less, Kubernetes' pods would queue
  /// in the socket of a busy loop, where admission cannot see them.
  static final int BATCH_BYTES = 160 << 10;

  /// Reading stops when this much output waits for the client. Flow control bounds only the data of
  /// responses, not their headers.
  static final int UNREAD_BYTES = 1 << 20;

  private static final long CLOSE_DELAY_MILLIS = 1_000;

  private final Http2ConnectionHandler codec;
  private final ConnectionSlices slices;
  private final LongSupplier clock;
  private final FrameAllowance allowance;
  private final HeldInput heads;

  /// The bytes of the current frame's header that were seen.
  private int headerBytes;

  /// The length, type and flags of that header, in its lowest five bytes.
  private long header;

  private int payloadBytesLeft = PREFACE_BYTES;
  /// The length of the header block to which the current frame belongs, if that block has several
  /// frames, and whether this is its last one.
  private int blockBytes;

  private boolean blockEnds;
  private int batchFrames;
  private int batchBytes;

  private final Deque<ByteBuf> waiting = new ArrayDeque<>();
  private long pauses;
  private boolean paused;
  private boolean outputFull;
  private boolean hasRequested;
  private boolean closed;

  /// @param codec follows this handler in the pipeline
  FrameBatches(
      Http2ConnectionHandler codec, ConnectionSlices slices, LongSupplier clock, HeldInput heads) {
    this.heads = heads;
    this.codec = codec;
    this.slices = slices;
    this.clock = clock;
    this.allowance = new FrameAllowance(clock.getAsLong());
  }

  FrameAllowance allowance() {
    return allowance;
  }

  /// How often the scheduler has paused the connection.
  long pauses() {
    return pauses;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (closed) {
      bytes.release();
    } else if (paused) {
      waiting.add(bytes);
    } else {
      decode(ctx, bytes);
    }
  }

  /// Passes `bytes` to the codec, and keeps the rest if the connection is paused on the way.
  private void decode(ChannelHandlerContext ctx, ByteBuf bytes) {
    boolean more = true;
    while (more && !paused && !closed) {
      int all = bytes.writerIndex();
      int end = batchEnd(ctx, bytes);
      batchBytes += end - bytes.readerIndex();
      more = end < all;
      if (more) {
        // The codec consumes whole frames, so it can borrow the buffer. A slice is slower to read.
        ctx.fireChannelRead(bytes.retain().writerIndex(end));
        bytes.setIndex(end, all);
      } else {
        ctx.fireChannelRead(bytes);
      }
      heads.hold(blockEnds && payloadBytesLeft == 0 ? 0 : blockBytes);
      if (allowance.asksForClock() && allowance.isExceeded(clock.getAsLong())) {
        closeFlood(ctx);
      } else if (batchFrames == BATCH_FRAMES || batchBytes >= BATCH_BYTES) {
        endBatch(ctx);
      }
    }
    if (more && closed) {
      bytes.release();
    } else if (more) {
      waiting.addFirst(bytes);
    }
  }

  /// Returns the index behind the last byte of the current batch.
  private int batchEnd(ChannelHandlerContext ctx, ByteBuf bytes) {
    int index = bytes.readerIndex();
    int end = bytes.writerIndex();
    while (index < end) {
      if (payloadBytesLeft > 0) {
        int step = Math.min(payloadBytesLeft, end - index);
        payloadBytesLeft -= step;
        index += step;
      } else if (batchFrames == BATCH_FRAMES) {
        break;
      } else if (headerBytes == 0 && end - index >= HEADER_BYTES) {
        header = bytes.getLong(index) >>> 24;
        index += HEADER_BYTES;
        beginFrame(ctx);
      } else {
        int next = bytes.getUnsignedByte(index++);
        header = ++headerBytes <= 5 ? header << 8 | next : header;
        if (headerBytes == HEADER_BYTES) {
          beginFrame(ctx);
        }
      }
    }
    return index;
  }

  private void beginFrame(ChannelHandlerContext ctx) {
    headerBytes = 0;
    payloadBytesLeft = (int) (header >>> 16) & 0xffffff;
    int type = (byte) (header >>> 8);
    batchFrames++;
    blockEnds = (header & Http2Flags.END_HEADERS) != 0;
    if (type == Http2FrameTypes.CONTINUATION) {
      blockBytes += payloadBytesLeft;
    } else {
      blockBytes = type == Http2FrameTypes.HEADERS && !blockEnds ? payloadBytesLeft : 0;
    }
    allowance.charge(type, (byte) header, payloadBytesLeft);
    if (type == Http2FrameTypes.HEADERS && !hasRequested) {
      hasRequested = true;
      ConnectionLimit.hasAsked(ctx.channel());
    }
  }

  private void endBatch(ChannelHandlerContext ctx) {
    batchFrames = 0;
    batchBytes = 0;
    if (!slices.mayReadMore(() -> ChannelTasks.run(ctx.channel(), () -> resume(ctx)))) {
      pauses++;
      paused = true;
      ctx.channel().config().setAutoRead(false);
    }
  }

  private void resume(ChannelHandlerContext ctx) {
    paused = false;
    while (!paused && !waiting.isEmpty()) {
      decode(ctx, waiting.remove());
    }
    channelReadComplete(ctx);
    ctx.channel().config().setAutoRead(mayRead());
  }

  private boolean mayRead() {
    return !paused && !outputFull && !closed;
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    slices.readComplete();
    ctx.fireChannelReadComplete();
    if (!outputFull && ctx.channel().bytesBeforeWritable() > UNREAD_BYTES) {
      outputFull = true;
      ctx.channel().config().setAutoRead(false);
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (outputFull && ctx.channel().isWritable()) {
      outputFull = false;
      ctx.channel().config().setAutoRead(mayRead());
    }
    ctx.fireChannelWritabilityChanged();
  }

  /// The codec requests a read whenever auto-read is off.
  @Override
  public void read(ChannelHandlerContext ctx) {
    if (mayRead()) {
      ctx.read();
    }
  }

  private void closeFlood(ChannelHandlerContext ctx) {
    discardInput();
    ConnectionLimit.count(ctx.channel(), ConnectionCounts.End.FLOOD);
    LOG.atWarn()
        .addKeyValue("remote-address", ctx.channel().remoteAddress())
        .log("closing a connection that sends too many frames without a request");
    codec.onError(
        ctx.pipeline().context(codec),
        false,
        Http2Exception.connectionError(
            Http2Error.ENHANCE_YOUR_CALM, "too many frames without a request"));
    // The codec closes only after it has written GOAWAY, which the client may never read.
    ctx.executor().schedule(() -> ctx.close(), CLOSE_DELAY_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void discardInput() {
    closed = true;
    heads.release();
    waiting.forEach(ByteBuf::release);
    waiting.clear();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    discardInput();
    ctx.fireChannelInactive();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    discardInput();
  }
}
