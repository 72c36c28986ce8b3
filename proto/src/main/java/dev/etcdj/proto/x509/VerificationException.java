package dev.etcdj.proto.x509;

import java.security.cert.CertificateException;

/// A certificate is refused. The message is the one that etcd gives.
public final class VerificationException extends CertificateException {
  private static final long serialVersionUID = 1L;

  /// The TLS alert with which Go reports the refusal to a client (RFC 8446 §6.2).
  public enum Alert {
    BAD_CERTIFICATE,
    CERTIFICATE_EXPIRED,
    UNKNOWN_CA
  }

  private final Alert alert;

  public VerificationException(Alert alert, String message) {
    super(message);
    this.alert = alert;
  }

  public VerificationException(String message) {
    this(Alert.BAD_CERTIFICATE, message);
  }

  public Alert alert() {
    return alert;
  }
}
