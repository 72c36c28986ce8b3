package dev.etcdj.server.transport.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import java.nio.charset.StandardCharsets;

/// Notes whether a ClientHello lists `http/1.1` for ALPN. The engines tell only which protocol was
/// chosen, so this handler stands before them and looks for the list's entry in the first bytes. A
/// match elsewhere does no harm: the port then waits for the first request to see what it is.
final class Http1Offer extends ChannelInboundHandlerAdapter {
  static final AttributeKey<Boolean> FOUND = AttributeKey.valueOf("tls-offers-http1");

  /// The entry begins with its length, a byte that does not occur in it again.
  private static final byte[] ENTRY = "\010http/1.1".getBytes(StandardCharsets.US_ASCII);

  private int remainingBytes = 16 << 10;
  private int matched;

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof ByteBuf bytes && bytes.forEachByte(this::goesOn) >= 0) {
      ctx.channel().attr(FOUND).set(matched == ENTRY.length);
      ctx.pipeline().remove(this);
    }
    ctx.fireChannelRead(message);
  }

  private boolean goesOn(byte next) {
    matched = next == ENTRY[matched] ? matched + 1 : next == ENTRY[0] ? 1 : 0;
    return matched < ENTRY.length && --remainingBytes > 0;
  }
}
