package dev.etcdj.proto.x509;

import java.security.AlgorithmConstraints;
import java.security.AlgorithmParameters;
import java.security.CryptoPrimitive;
import java.security.Key;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/// Fails a client's handshake if the server sends its key exchange before a certificate.
///
/// Before 25.0.5.1, the JDK takes such a key exchange of TLS 1.2 without a signature, and asks no
/// trust manager (JDK-8393456). A check after the handshake would not be enough: the server can
/// send a copy of any certificate after the key exchange, and then never proves that it has the
/// key. The JDK shows the exchanged key only to a connection's constraints, so the check is here.
final class CertificateFirst implements AlgorithmConstraints {
  private static final Set<CryptoPrimitive> KEY_EXCHANGE = Set.of(CryptoPrimitive.KEY_AGREEMENT);

  /// The handshake in progress; null if there is none, or if this side is the server.
  private final Supplier<@Nullable SSLSession> handshake;

  private CertificateFirst(Supplier<@Nullable SSLSession> handshake) {
    this.handshake = handshake;
  }

  static SSLEngine require(SSLEngine engine) {
    var rule =
        new CertificateFirst(() -> engine.getUseClientMode() ? engine.getHandshakeSession() : null);
    engine.setSSLParameters(rule.addTo(engine.getSSLParameters()));
    return engine;
  }

  static SSLSocket require(SSLSocket socket) {
    var rule =
        new CertificateFirst(() -> socket.getUseClientMode() ? socket.getHandshakeSession() : null);
    socket.setSSLParameters(rule.addTo(socket.getSSLParameters()));
    return socket;
  }

  private SSLParameters addTo(SSLParameters parameters) {
    parameters.setAlgorithmConstraints(this);
    // Null keeps the JDK's defaults, which follow a later change between client and server.
    parameters.setProtocols(null);
    parameters.setCipherSuites(null);
    return parameters;
  }

  @Override
  public boolean permits(Set<CryptoPrimitive> primitives, Key key) {
    SSLSession session = KEY_EXCHANGE.equals(primitives) ? handshake.get() : null;
    // TLS 1.3 exchanges keys first, and the JDK then insists on the certificate.
    if (session == null || session.getProtocol().equals("TLSv1.3")) {
      return true;
    }
    try {
      return session.getPeerCertificates().length > 0;
    } catch (SSLPeerUnverifiedException e) {
      return false;
    }
  }

  @Override
  public boolean permits(
      Set<CryptoPrimitive> primitives, String algorithm, @Nullable AlgorithmParameters parameters) {
    return true;
  }

  @Override
  public boolean permits(
      Set<CryptoPrimitive> primitives,
      String algorithm,
      Key key,
      @Nullable AlgorithmParameters parameters) {
    return true;
  }
}
