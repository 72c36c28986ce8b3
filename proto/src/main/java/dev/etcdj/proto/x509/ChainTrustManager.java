package dev.etcdj.proto.x509;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/// Lets a [ChainVerifier] judge the certificates of a handshake. A server's certificate must always
/// match the host that was dialled, whatever the connection's parameters say. Thread-safe.
public class ChainTrustManager extends X509ExtendedTrustManager {
  private final ChainVerifier verifier;

  public ChainTrustManager(ChainVerifier verifier) {
    this.verifier = verifier;
  }

  /// Accepts every server, for `--insecure-skip-tls-verify` and certificates of auto TLS.
  public static ChainTrustManager skippingVerification() {
    return new ChainTrustManager(ChainVerifier.trusting(List.of(), () -> Instant.EPOCH)) {
      @Override
      protected void checkServer(
          X509Certificate[] chain, String host, @Nullable SSLEngine engine) {}
    };
  }

  /// @param engine null for a socket
  protected void checkClient(X509Certificate[] chain, @Nullable SSLEngine engine)
      throws CertificateException {
    try {
      verifier.verifyClient(parse(chain));
    } catch (VerificationException e) {
      throw failedToVerify(e);
    }
  }

  /// @param host empty if it is not known, which no certificate matches
  /// @param engine null for a socket
  protected void checkServer(X509Certificate[] chain, String host, @Nullable SSLEngine engine)
      throws CertificateException {
    try {
      verifier.verifyServer(parse(chain), host);
    } catch (VerificationException e) {
      throw failedToVerify(e);
    }
  }

  private static VerificationException failedToVerify(VerificationException cause) {
    return new VerificationException(
        cause.alert(), "tls: failed to verify certificate: " + cause.getMessage());
  }

  private static List<ParsedCertificate> parse(X509Certificate[] chain)
      throws VerificationException {
    if (chain.length == 0) {
      throw new VerificationException("no certificate was shown");
    }
    List<ParsedCertificate> parsed = new ArrayList<>();
    try {
      for (X509Certificate certificate : chain) {
        parsed.add(ParsedCertificate.of(certificate));
      }
    } catch (CertificateException e) {
      throw new VerificationException(String.valueOf(e.getMessage()));
    }
    return parsed;
  }

  /// gRPC leaves the port on a host that `java.net.URI` cannot parse, such as one with an
  /// underscore.
  private static String withoutPort(@Nullable String host) {
    return host == null ? "" : host.replaceFirst("^([^:]+):\\d+$", "$1");
  }

  @Override
  public final void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkClient(chain, engine);
  }

  @Override
  public final void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkClient(chain, null);
  }

  @Override
  public final void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    checkClient(chain, null);
  }

  @Override
  public final void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkServer(chain, withoutPort(engine.getPeerHost()), engine);
  }

  @Override
  public final void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    SSLSession session = socket instanceof SSLSocket tls ? tls.getHandshakeSession() : null;
    checkServer(chain, withoutPort(session == null ? null : session.getPeerHost()), null);
  }

  @Override
  public final void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    checkServer(chain, "", null);
  }

  @Override
  public final X509Certificate[] getAcceptedIssuers() {
    return verifier.namedRoots().toArray(X509Certificate[]::new);
  }
}
