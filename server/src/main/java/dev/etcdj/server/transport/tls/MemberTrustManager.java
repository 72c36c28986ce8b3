package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.x509.ChainTrustManager;
import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.HostNames;
import dev.etcdj.proto.x509.ParsedCertificate;
import dev.etcdj.proto.x509.VerificationException;
import dev.etcdj.server.config.TlsConfig;
import java.math.BigInteger;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Verifies the chain, and then applies what a [TlsConfig] says about allowed names and revocation
/// (CLUS-120..122). Thread-safe.
final class MemberTrustManager extends ChainTrustManager {
  private static final int MAX_TICKET_CHAIN_BYTES = 32 << 10;

  private final Set<BigInteger> revoked;
  private final TlsConfig config;

  /// @param revoked serial numbers that no certificate of the other side's chain may have
  MemberTrustManager(ChainVerifier verifier, Set<BigInteger> revoked, TlsConfig config) {
    super(verifier);
    this.revoked = revoked;
    this.config = config;
  }

  @Override
  protected void checkClient(X509Certificate[] chain, @Nullable SSLEngine engine)
      throws CertificateException {
    try {
      super.checkClient(chain, engine);
    } catch (VerificationException e) {
      throw Alerts.refuse(engine, e.alert(), e);
    }
    requireAllowed(ParsedCertificate.of(chain[0]), engine);
    requireNotRevoked(chain, engine);
    if (engine != null) {
      keepOutOfTicketIfLarge(chain, engine.getHandshakeSession());
    }
  }

  private void requireNotRevoked(X509Certificate[] chain, @Nullable SSLEngine engine)
      throws CertificateException {
    for (X509Certificate shown : chain) {
      BigInteger serial = ParsedCertificate.of(shown).getSerialNumber();
      if (revoked.contains(serial)) {
        String message = "transport: certificate serial " + serial.toString(16) + " revoked";
        throw refuse(engine, message, ParsedCertificate.of(chain[0]));
      }
    }
  }

  /// The JDK puts the client's chain into the session ticket, and fails the connection if that
  /// exceeds 64 KiB. It makes no such ticket for a session that has a value bound to it.
  private static void keepOutOfTicketIfLarge(X509Certificate[] chain, @Nullable SSLSession session)
      throws CertificateException {
    int bytes = 0;
    for (X509Certificate shown : chain) {
      bytes += shown.getEncoded().length;
    }
    if (session != null && bytes > MAX_TICKET_CHAIN_BYTES) {
      session.putValue("etcdj.largeChain", true);
    }
  }

  @Override
  protected void checkServer(X509Certificate[] chain, String host, @Nullable SSLEngine engine)
      throws CertificateException {
    try {
      super.checkServer(chain, host, engine);
    } catch (VerificationException e) {
      throw Alerts.refuse(engine, VerificationException.Alert.BAD_CERTIFICATE, e);
    }
    requireAllowed(ParsedCertificate.of(chain[0]), engine);
    // A peer sends its Raft messages, and gets snapshots, on connections that this member dials.
    requireNotRevoked(chain, engine);
  }

  private void requireAllowed(ParsedCertificate leaf, @Nullable SSLEngine engine)
      throws CertificateException {
    List<String> names = config.allowedNames();
    List<String> hosts = config.allowedHostnames();
    if ((!names.isEmpty() && !names.contains(leaf.commonName()))
        || (!hosts.isEmpty() && hosts.stream().noneMatch(host -> HostNames.matches(leaf, host)))) {
      throw refuse(engine, "client certificate authentication failed", leaf);
    }
  }

  private static CertificateException refuse(
      @Nullable SSLEngine engine, String message, ParsedCertificate leaf) {
    return Alerts.refuse(
        engine, VerificationException.Alert.BAD_CERTIFICATE, new RefusedCertificate(message, leaf));
  }
}
