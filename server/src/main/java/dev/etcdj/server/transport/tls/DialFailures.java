package dev.etcdj.server.transport.tls;

import dev.etcdj.server.transport.call.LoopClock;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs why TLS failed on a connection that this member made. Peers are dialled many times a
/// second, so each address gets one line in ten seconds. Thread-safe.
final class DialFailures {
  private static final Logger LOG = LoggerFactory.getLogger(DialFailures.class);
  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// When each address was last logged. Entries are dropped after [#QUIET_NANOS]. Guarded by this.
  private final Map<String, Long> loggedNanos = new HashMap<>();

  /// A handler to put behind the TLS handler. It stays there, because in TLS 1.3 the server's
  /// refusal arrives after the client has finished its handshake.
  ChannelHandler handler(String address) {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof SslHandshakeCompletionEvent done
            && done.cause() instanceof SslHandshakeTimeoutException timeout) {
          log(ctx, address, Handshake.describe(timeout));
        }
        ctx.fireUserEventTriggered(event);
      }

      @Override
      public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        if ((cause instanceof DecoderException ? cause.getCause() : cause)
            instanceof SSLException failure) {
          String reason = Handshake.describe(failure);
          log(ctx, address, reason);
          ctx.fireExceptionCaught(new SSLException(reason));
        } else {
          ctx.fireExceptionCaught(cause);
        }
      }
    };
  }

  private void log(ChannelHandlerContext ctx, String address, String reason) {
    if (isDue(address, LoopClock.of(ctx.executor()).getAsLong())) {
      LOG.atWarn()
          .addKeyValue("remote-addr", address)
          .addKeyValue("error", reason)
          .log("TLS connection to peer failed");
    }
  }

  private synchronized boolean isDue(String address, long nowNanos) {
    loggedNanos.values().removeIf(then -> nowNanos - then >= QUIET_NANOS);
    return loggedNanos.putIfAbsent(address, nowNanos) == null;
  }
}
