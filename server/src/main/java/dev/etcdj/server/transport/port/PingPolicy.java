package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Closes a connection whose client pings too often, by the rule of grpc-go's server (LIM-5).
/// grpc-java's own rule also counts the first ping after a response, so it closes one ping sooner.
@OwnedBy("event-loop")
final class PingPolicy extends ChannelOutboundHandlerAdapter {
  private static final int MAX_STRIKES = 2;
  private static final long DEFAULT_MIN_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final long WITHOUT_CALLS_NANOS = TimeUnit.HOURS.toNanos(2);

  /// The size of a PING frame. Every response has a write of another size.
  private static final int PING_BYTES = 17;

  private final Http2ConnectionHandler codec;
  private final long minNanos;
  private final LongSupplier clock;

  /// Whether the next ping is the first one, or the first after a response.
  private boolean nextIsFree = true;

  private long lastPingNanos;
  private int strikes;

  /// @param codec follows this handler in the pipeline
  /// @param minNanos the shortest interval between pings while a call is open; 0 for grpc-go's
  PingPolicy(Http2ConnectionHandler codec, long minNanos, LongSupplier clock) {
    this.codec = codec;
    this.minNanos = minNanos > 0 ? minNanos : DEFAULT_MIN_NANOS;
    this.clock = clock;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    var listener =
        new Http2FrameListenerDecorator(codec.decoder().frameListener()) {
          @Override
          public void onPingRead(ChannelHandlerContext context, long data) throws Http2Exception {
            countPing();
            super.onPingRead(context, data);
          }
        };
    codec.decoder().frameListener(listener);
  }

  private void countPing() throws Http2Exception {
    long now = clock.getAsLong();
    long allowedNanos = codec.connection().numActiveStreams() > 0 ? minNanos : WITHOUT_CALLS_NANOS;
    if (nextIsFree) {
      nextIsFree = false;
      strikes = 0;
    } else if (now - lastPingNanos < allowedNanos && ++strikes > MAX_STRIKES) {
      throw Http2Exception.connectionError(Http2Error.ENHANCE_YOUR_CALM, "too_many_pings");
    }
    lastPingNanos = now;
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (!nextIsFree && message instanceof ByteBuf bytes && bytes.readableBytes() != PING_BYTES) {
      nextIsFree = true;
    }
    ctx.write(message, promise);
  }
}
