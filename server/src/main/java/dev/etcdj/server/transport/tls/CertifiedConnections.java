package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.x509.ParsedCertificate;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.math.BigInteger;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The open connections on which the other side has shown a certificate. It closes those whose
/// certificate is revoked. Thread-safe.
final class CertifiedConnections {
  private static final Logger LOG = LoggerFactory.getLogger(CertifiedConnections.class);

  private final String endpoint;

  /// The serial numbers of each connection's chain.
  private final Map<Channel, List<BigInteger>> chains = new ConcurrentHashMap<>();

  // Written by the thread that reads the files, and read by the event loops.
  private volatile Set<BigInteger> revoked = Set.of();

  /// @param endpoint `client` or `peer`
  CertifiedConnections(String endpoint) {
    this.endpoint = endpoint;
  }

  /// Follows `channel` from the end of its handshake, which may have begun under an older list.
  void add(Channel channel, SslHandler tls) {
    tls.handshakeFuture()
        .addListener(
            handshake -> {
              if (handshake.isSuccess()) {
                chains.put(channel, serials(tls));
                channel.closeFuture().addListener(_ -> chains.remove(channel));
                closeIfRevoked(channel);
              }
            });
  }

  private static List<BigInteger> serials(SslHandler tls) throws CertificateException {
    List<BigInteger> serials = new ArrayList<>();
    try {
      for (Certificate shown : tls.engine().getSession().getPeerCertificates()) {
        serials.add(ParsedCertificate.of(shown).getSerialNumber());
      }
      return serials;
    } catch (SSLPeerUnverifiedException none) {
      return List.of();
    }
  }

  /// Takes the serial numbers of a new revocation list.
  void revoke(Set<BigInteger> serials) {
    revoked = serials;
    chains.keySet().forEach(this::closeIfRevoked);
  }

  private void closeIfRevoked(Channel channel) {
    for (BigInteger serial : chains.getOrDefault(channel, List.of())) {
      ChannelHandlerContext first = channel.pipeline().firstContext();
      if (revoked.contains(serial) && first != null) {
        LOG.atInfo()
            .addKeyValue("remote-addr", Handshake.textOf(channel))
            .addKeyValue("serial", serial.toString(16))
            .log("closing a {} connection whose certificate is revoked", endpoint);
        // This passes no handler, because HTTP/2 would wait for the open calls to end.
        var _ = first.close();
        return;
      }
    }
  }
}
