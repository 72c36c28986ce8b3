package dev.etcdj.server.transport.port;

import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps one HTTP/2 connection from holding up all others on its event loop. A single read brings
/// thousands of short frames, and reading goes on while there is more; here they are handed to the
/// codec a few at a time, and after a millisecond the other sockets have their turn. A connection
/// that sends too much of what brings no request ([FrameAllowance]) is ended with
/// ENHANCE_YOUR_CALM. From one that does not read its answers nothing is read either.
///
/// Holds at most what one read has brought, and nothing of a connection within its turn.
final class FairReads extends ChannelDuplexHandler {
  private static final Logger LOG = LoggerFactory.getLogger(FairReads.class);
  private static final int PREFACE_BYTES = 24;
  private static final int HEAD_BYTES = 9;
  private static final int FRAMES_PER_PIECE = 32;

  /// Long frames end a piece too. A watch that is behind sends a limited amount per turn of the
  /// loop, so a turn that read megabytes of requests would starve it. A piece holds as many
  /// requests of 10 KB as small ones, or Kubernetes' pods would queue in the socket of a busy loop,
  /// where admission cannot refuse them.
  static final int BYTES_PER_PIECE = 160 << 10;

  private static final long NANOS_PER_TURN = 1_000_000;
  private static final long GOODBYE_MILLIS = 1_000;

  /// Answers that wait for the client beyond what the channel takes for its normal fill. Data has a
  /// window; headers have none.
  static final int UNREAD_BYTES = 1 << 20;

  private final Http2ConnectionHandler codec;
  private final LongSupplier clock;
  private final FrameAllowance allowance;

  // Where the next byte is: so far in the head of a frame, or so far from its end.
  private int headBytes;
  private int restBytes = PREFACE_BYTES;
  private int length;
  private int type;
  private int flags;

  private int framesLeft = FRAMES_PER_PIECE;
  private int bytesLeft = BYTES_PER_PIECE;
  private boolean turnTimed;
  private long turnBegan;

  private final Deque<ByteBuf> waiting = new ArrayDeque<>();
  private long pauses;
  private boolean resting;
  private boolean clogged;
  private boolean hasCalled;
  private boolean ended;

  /// @param codec stands behind this handler
  FairReads(Http2ConnectionHandler codec, LongSupplier clock) {
    this.codec = codec;
    this.clock = clock;
    this.allowance = new FrameAllowance(clock.getAsLong());
  }

  /// How many turns have ended at their time limit.
  long pauses() {
    return pauses;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (ended) {
      bytes.release();
    } else if (resting) {
      waiting.add(bytes);
    } else {
      handOn(ctx, bytes);
    }
  }

  /// Hands on all of `bytes`, or as much as the turn allows.
  private void handOn(ChannelHandlerContext ctx, ByteBuf bytes) {
    boolean more;
    do {
      int end = pieceEnd(ctx, bytes);
      more = end < bytes.writerIndex();
      bytesLeft -= end - bytes.readerIndex();
      if (more) {
        lend(ctx, bytes, end);
      } else {
        ctx.fireChannelRead(bytes);
      }
      if (allowance.asksForClock() && allowance.isExceeded(clock.getAsLong())) {
        if (more) {
          bytes.release();
        }
        end(ctx);
        return;
      }
      if (framesLeft == 0 || bytesLeft <= 0) {
        framesLeft = FRAMES_PER_PIECE;
        bytesLeft = BYTES_PER_PIECE;
        if (turnIsOver()) {
          if (more) {
            waiting.addFirst(bytes);
          }
          rest(ctx);
          return;
        }
      }
    } while (more);
  }

  /// Hands on the bytes before `end`. They are whole frames, of which the codec leaves nothing, so
  /// the buffer itself will do: through a slice, each byte would cost more to read.
  private static void lend(ChannelHandlerContext ctx, ByteBuf bytes, int end) {
    int all = bytes.writerIndex();
    ctx.fireChannelRead(bytes.retain().writerIndex(end));
    bytes.setIndex(end, all);
  }

  /// The clock is first read when there is a second piece: most turns have one.
  private boolean turnIsOver() {
    long now = clock.getAsLong();
    if (!turnTimed) {
      turnTimed = true;
      turnBegan = now;
    }
    return now - turnBegan > NANOS_PER_TURN;
  }

  /// Walks over frames until there are enough for a piece.
  ///
  /// @return index behind the last byte that belongs to it
  private int pieceEnd(ChannelHandlerContext ctx, ByteBuf bytes) {
    int index = bytes.readerIndex();
    int end = bytes.writerIndex();
    while (index < end) {
      if (restBytes > 0) {
        int step = Math.min(restBytes, end - index);
        restBytes -= step;
        index += step;
      } else if (framesLeft == 0) {
        return index;
      } else if (headBytes == 0 && end - index >= HEAD_BYTES) {
        length = bytes.getUnsignedMedium(index);
        type = bytes.getByte(index + 3);
        flags = bytes.getByte(index + 4);
        index += HEAD_BYTES;
        frame(ctx);
      } else {
        headByte(bytes.getUnsignedByte(index++));
        if (headBytes == HEAD_BYTES) {
          headBytes = 0;
          frame(ctx);
        }
      }
    }
    return index;
  }

  /// A head that comes in parts.
  private void headByte(int next) {
    switch (headBytes++) {
      case 0 -> length = next;
      case 1, 2 -> length = length << 8 | next;
      case 3 -> type = next;
      case 4 -> flags = next;
      default -> {
        // The stream's number.
      }
    }
  }

  private void frame(ChannelHandlerContext ctx) {
    restBytes = length;
    framesLeft--;
    allowance.charge(type, flags, length);
    if (type == Http2FrameTypes.HEADERS && !hasCalled) {
      hasCalled = true;
      ConnectionLimit.hasAsked(ctx.channel());
    }
  }

  private void rest(ChannelHandlerContext ctx) {
    pauses++;
    resting = true;
    ctx.channel().config().setAutoRead(false);
    // A task that is due comes after the sockets, one that is executed before them.
    ctx.executor().schedule(() -> goOn(ctx), 1, TimeUnit.NANOSECONDS);
  }

  private void goOn(ChannelHandlerContext ctx) {
    resting = false;
    turnTimed = false;
    while (!resting && !waiting.isEmpty()) {
      handOn(ctx, waiting.remove());
    }
    ctx.fireChannelReadComplete();
    lookAtAnswers(ctx);
    readOn(ctx);
  }

  private void readOn(ChannelHandlerContext ctx) {
    if (!resting && !clogged && !ended) {
      ctx.channel().config().setAutoRead(true);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    turnTimed = false;
    ctx.fireChannelReadComplete();
    lookAtAnswers(ctx);
  }

  private void lookAtAnswers(ChannelHandlerContext ctx) {
    if (!clogged && ctx.channel().bytesBeforeWritable() > UNREAD_BYTES) {
      clogged = true;
      ctx.channel().config().setAutoRead(false);
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (clogged && ctx.channel().isWritable()) {
      clogged = false;
      readOn(ctx);
    }
    ctx.fireChannelWritabilityChanged();
  }

  /// The codec asks for more whenever the channel does not read by itself.
  @Override
  public void read(ChannelHandlerContext ctx) {
    if (!resting && !clogged && !ended) {
      ctx.read();
    }
  }

  private void end(ChannelHandlerContext ctx) {
    ended = true;
    release();
    ConnectionLimit.count(ctx.channel(), ConnectionCounts.End.FLOOD);
    LOG.atWarn()
        .addKeyValue("remote-address", ctx.channel().remoteAddress())
        .log("closing a connection that sends too many frames without a request");
    codec.onError(
        ctx.pipeline().context(codec),
        false,
        Http2Exception.connectionError(
            Http2Error.ENHANCE_YOUR_CALM, "too many frames without a request"));
    // For one who does not read what it is told.
    ctx.executor().schedule(() -> ctx.close(), GOODBYE_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void release() {
    waiting.forEach(ByteBuf::release);
    waiting.clear();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    ended = true;
    release();
    ctx.fireChannelInactive();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    ended = true;
    release();
  }
}
