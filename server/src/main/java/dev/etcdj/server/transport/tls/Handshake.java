package dev.etcdj.server.transport.tls;

import com.google.common.base.Throwables;
import dev.etcdj.proto.x509.HandshakeLimits;
import dev.etcdj.server.transport.call.LoopClock;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.net.InetAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Stands behind the TLS handler of an accepted connection until its handshake is over. One that
/// fails is one line in the log, in etcd's words, and nothing that stands behind hears of it.
final class Handshake extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(Handshake.class);
  private static final Pattern ALERT =
      Pattern.compile("(?:ALERT_|fatal alert: )([A-Za-z0-9_]+)", Pattern.CASE_INSENSITIVE);

  /// Who sends garbage, or never has the right certificate, must not fill the disk with it.
  private static final int LINES_PER_SECOND = 10;

  private static final Object LINES = new Object();

  // All guarded by LINES.
  private static long secondNanos;
  private static int lines;
  private static int omitted;

  private final String endpoint;
  private final Runnable onCertificateFailure;

  /// @param endpoint `client` or `peer`
  Handshake(String endpoint, Runnable onCertificateFailure) {
    this.endpoint = endpoint;
    this.onCertificateFailure = onCertificateFailure;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof SslHandshakeCompletionEvent completion) {
      if (completion.isSuccess()) {
        ctx.pipeline().remove(this);
      } else {
        logRejection(endpoint, ctx.channel(), completion.cause());
        if (isAboutCertificate(completion.cause())) {
          onCertificateFailure.run();
        }
      }
    }
    ctx.fireUserEventTriggered(event);
  }

  /// The failure of the handshake once more, as an exception.
  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ctx.close();
  }

  /// Any thread.
  static void logRejection(String endpoint, Channel channel, Throwable cause) {
    RefusedCertificate refused = null;
    for (Throwable each = cause; each != null; each = each.getCause()) {
      if (each instanceof ClosedChannelException) {
        // Whoever only looks whether the port is open, as load balancers do.
        return;
      }
      if (each instanceof RefusedCertificate found) {
        refused = found;
      }
    }
    int before = omittedBefore(LoopClock.of(channel.eventLoop()).getAsLong());
    if (before < 0) {
      return;
    }
    LoggingEventBuilder line = LOG.atWarn().addKeyValue("remote-addr", textOf(channel));
    if (before > 0) {
      line = line.addKeyValue("rejected-without-a-line", before);
    }
    if (refused != null) {
      line =
          line.addKeyValue(
                  "ip-addresses",
                  refused.certificate.addresses().stream()
                      .map(InetAddress::getHostAddress)
                      .toList())
              .addKeyValue("dns-names", refused.certificate.dnsNames());
    }
    line.addKeyValue("error", describe(cause)).log("rejected connection on {} endpoint", endpoint);
  }

  /// How many lines have been left out before this one; -1 when it is to be left out, too.
  private static int omittedBefore(long nowNanos) {
    synchronized (LINES) {
      if (lines == 0 || nowNanos - secondNanos >= TimeUnit.SECONDS.toNanos(1)) {
        secondNanos = nowNanos;
        lines = 0;
      }
      if (lines == LINES_PER_SECOND) {
        omitted++;
        return -1;
      }
      lines++;
      int before = omitted;
      omitted = 0;
      return before;
    }
  }

  /// Either side may have refused the other's certificate, or the client may have sent none.
  private static boolean isAboutCertificate(Throwable failure) {
    return describe(failure).contains("certificate")
        || Throwables.getCausalChain(failure).stream()
            .anyMatch(CertificateException.class::isInstance);
  }

  static String textOf(Channel channel) {
    return String.valueOf(channel.remoteAddress()).replaceFirst("^[^/]*/", "");
  }

  /// The cause of a TLS failure, in etcd's words where it has any.
  static String describe(Throwable failure) {
    String innermost = failure.getClass().getSimpleName();
    for (Throwable each = failure; each != null; each = each.getCause()) {
      String known = inEtcdsWords(each);
      if (known != null) {
        return known;
      }
      if (each.getMessage() != null) {
        innermost = each.getMessage().replaceFirst("^\\(\\w+\\) ", "tls: ");
      }
    }
    return HandshakeLimits.explain(innermost);
  }

  private static @Nullable String inEtcdsWords(Throwable cause) {
    String text = String.valueOf(cause.getMessage());
    if (cause instanceof CertificateException) {
      return text;
    }
    if (cause instanceof NotSslRecordException) {
      return "tls: first record does not look like a TLS handshake";
    }
    if (cause instanceof SslHandshakeTimeoutException) {
      return "tls: the handshake took too long";
    }
    if (text.contains("PEER_DID_NOT_RETURN_A_CERTIFICATE") || text.contains("Empty client cert")) {
      return "tls: client didn't provide a certificate";
    }
    Matcher alert = ALERT.matcher(text);
    if (alert.find()) {
      String name = alert.group(1).toLowerCase(Locale.ROOT);
      return "remote error: tls: "
          + switch (name) {
            case "unknown_ca" -> "unknown certificate authority";
            case "certificate_expired" -> "expired certificate";
            case "certificate_revoked" -> "revoked certificate";
            case "certificate_unknown" -> "unknown certificate";
            case "protocol_version" -> "protocol version not supported";
            default -> name.replace('_', ' ');
          };
    }
    return null;
  }
}
