package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Delays the acknowledgement of the pings with which grpc-go measures the bandwidth-delay product.
/// The client sends one after each response or event, unless one is outstanding, and each costs a
/// wake-up, a read and a write. Only a large transfer makes use of the result, so the
/// acknowledgement waits for [#MAX_BYTES] of output or for [#MAX_DELAY_MILLIS].
///
/// At most one acknowledgement waits. Keepalives and all other pings are acknowledged at once.
@OwnedBy("event-loop")
final class BdpPings extends ChannelOutboundHandlerAdapter {
  static final long PAYLOAD = 0x02041010090e0707L;

  /// Half of the smallest window. The client enlarges a window when it has seen two thirds in use.
  static final int MAX_BYTES = 32 << 10;

  static final long MAX_DELAY_MILLIS = 1_000;

  private static final int HEADER_BYTES = 9;

  private record Write(ByteBuf bytes, ChannelPromise promise) {}

  private final Http2ConnectionHandler codec;

  /// The last write, if it looks like an acknowledgement. It may also be a piece of a value. The
  /// codec writes a real one just before it calls its listener.
  private @Nullable Write candidate;

  private @Nullable Write delayed;
  private @Nullable Future<?> timer;
  private long bytesSinceAck;

  /// @param codec follows this handler in the pipeline
  BdpPings(Http2ConnectionHandler codec) {
    this.codec = codec;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    var listener =
        new Http2FrameListenerDecorator(codec.decoder().frameListener()) {
          @Override
          public void onPingRead(ChannelHandlerContext context, long data) throws Http2Exception {
            acknowledged(ctx);
            super.onPingRead(context, data);
          }
        };
    codec.decoder().frameListener(listener);
  }

  private void acknowledged(ChannelHandlerContext ctx) {
    if (candidate == null || delayed != null) {
      return;
    }
    if (bytesSinceAck >= MAX_BYTES) {
      bytesSinceAck = 0;
    } else {
      delayed = candidate;
      candidate = null;
      sendAfter(ctx, MAX_DELAY_MILLIS);
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    passCandidate(ctx);
    if (message instanceof ByteBuf bytes) {
      int size = bytes.readableBytes();
      if (size == HEADER_BYTES + Long.BYTES
          && bytes.getLong(bytes.readerIndex() + HEADER_BYTES) == PAYLOAD) {
        candidate = new Write(bytes, promise);
        return;
      }
      if (delayed != null && bytesSinceAck < MAX_BYTES && bytesSinceAck + size >= MAX_BYTES) {
        sendAfter(ctx, 0);
      }
      bytesSinceAck += size;
    }
    ctx.write(message, promise);
  }

  @Override
  public void flush(ChannelHandlerContext ctx) {
    passCandidate(ctx);
    ctx.flush();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    sendDelayed(ctx);
  }

  private void passCandidate(ChannelHandlerContext ctx) {
    Write write = candidate;
    if (write != null) {
      candidate = null;
      ctx.write(write.bytes(), write.promise());
    }
  }

  /// Uses a task even without a delay, because a write may be in the middle of a frame.
  private void sendAfter(ChannelHandlerContext ctx, long millis) {
    cancelTimer();
    timer = ctx.executor().schedule(() -> sendDelayed(ctx), millis, TimeUnit.MILLISECONDS);
  }

  private void sendDelayed(ChannelHandlerContext ctx) {
    cancelTimer();
    passCandidate(ctx);
    Write ack = delayed;
    if (ack != null) {
      delayed = null;
      bytesSinceAck = 0;
      ctx.writeAndFlush(ack.bytes(), ack.promise());
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }
}
