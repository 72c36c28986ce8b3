package dev.etcdj.server.transport.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import javax.net.ssl.SSLException;

/// Limits the memory of unfinished handshakes. The engine buffers a message of up to 256 KiB before
/// it knows who sends it, so a few hundred connections could fill a small heap.
///
/// What a handshake receives beyond [#FREE_BYTES] counts against [#MAX_BYTES]. At that limit the
/// oldest such handshake is closed. Thread-safe.
final class LargeHandshakes {
  static final int FREE_BYTES = 32 << 10;
  static final int MAX_BYTES = 8 << 20;

  private final String endpoint;

  // Both are guarded by this.
  private final SequencedMap<Channel, Long> counted = new LinkedHashMap<>();
  private long totalBytes;

  /// @param endpoint `client` or `peer`
  LargeHandshakes(String endpoint) {
    this.endpoint = endpoint;
  }

  /// A handler to put in front of `tls`. It removes itself after the handshake.
  ChannelHandler handler(SslHandler tls) {
    return new ChannelInboundHandlerAdapter() {
      private long receivedBytes;

      @Override
      public void handlerAdded(ChannelHandlerContext ctx) {
        tls.handshakeFuture()
            .addListener(
                _ -> {
                  if (!ctx.isRemoved()) {
                    ctx.pipeline().remove(this);
                  }
                });
      }

      @Override
      public void channelRead(ChannelHandlerContext ctx, Object message) {
        receivedBytes += ((ByteBuf) message).readableBytes();
        ctx.fireChannelRead(message);
        if (!ctx.isRemoved() && receivedBytes > FREE_BYTES) {
          count(ctx.channel(), receivedBytes - FREE_BYTES).forEach(LargeHandshakes.this::close);
        }
      }

      @Override
      public void handlerRemoved(ChannelHandlerContext ctx) {
        if (receivedBytes > FREE_BYTES) {
          release(ctx.channel());
        }
      }
    };
  }

  /// @return the connections to close
  private synchronized List<Channel> count(Channel channel, long bytes) {
    totalBytes += bytes - counted.getOrDefault(channel, 0L);
    counted.put(channel, bytes);
    List<Channel> evicted = new ArrayList<>();
    while (totalBytes > MAX_BYTES) {
      evicted.add(counted.sequencedKeySet().getFirst());
      release(evicted.getLast());
    }
    return evicted;
  }

  private synchronized void release(Channel channel) {
    totalBytes -= counted.getOrDefault(channel, 0L);
    counted.remove(channel);
  }

  private void close(Channel channel) {
    Handshake.logRejection(
        endpoint, channel, new SSLException("tls: too many large handshakes are unfinished"));
    var _ = channel.close();
  }
}
