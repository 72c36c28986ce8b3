package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.x509.ParsedCertificate;
import java.security.cert.CertificateException;

/// A certificate leads to a trusted CA, but the member's settings refuse it.
final class RefusedCertificate extends CertificateException {
  private static final long serialVersionUID = 1L;

  final transient ParsedCertificate certificate;

  RefusedCertificate(String message, ParsedCertificate certificate) {
    super(message);
    this.certificate = certificate;
  }
}
