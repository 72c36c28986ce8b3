package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.x509.VerificationException.Alert;
import io.netty.handler.ssl.OpenSslCertificateException;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.internal.tcnative.CertificateVerifier;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/// Tells the other side of a handshake why its certificate is refused, with the alert that etcd
/// sends. Operators and scripts look for `tls: bad certificate` in the refused side's log.
final class Alerts {
  private Alerts() {}

  /// @return what the trust manager must throw; the refusal depends on that alone
  static CertificateException refuse(
      @Nullable SSLEngine engine, Alert alert, CertificateException cause) {
    if (engine instanceof ReferenceCountedOpenSslEngine) {
      return new OpenSslCertificateException(cause.getMessage(), cause, boringSslCode(alert));
    }
    if (engine != null) {
      sendThroughJdk(engine, alert, cause);
    }
    return cause;
  }

  private static int boringSslCode(Alert alert) {
    return switch (alert) {
      case BAD_CERTIFICATE -> CertificateVerifier.X509_V_ERR_CERT_REJECTED;
      case CERTIFICATE_EXPIRED -> CertificateVerifier.X509_V_ERR_CERT_HAS_EXPIRED;
      case UNKNOWN_CA -> CertificateVerifier.X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
    };
  }

  /// The JDK's engine sends `certificate_unknown` for every refusal and has no API to choose
  /// another alert. The launcher opens `sun.security.ssl` for this method. In a JVM that does not,
  /// the other side gets `certificate_unknown`.
  private static void sendThroughJdk(SSLEngine engine, Alert alert, CertificateException cause) {
    try {
      Field field = engine.getClass().getDeclaredField("conContext");
      field.setAccessible(true);
      Class<?> alerts = Class.forName("sun.security.ssl.Alert");
      Field constant = alerts.getDeclaredField(alert.name());
      constant.setAccessible(true);
      Method fatal = field.getType().getDeclaredMethod("fatal", alerts, Throwable.class);
      fatal.setAccessible(true);
      fatal.invoke(field.get(engine), constant.get(null), cause);
    } catch (InvocationTargetException sent) {
      // fatal() always throws, after it has queued the alert.
      return;
    } catch (ReflectiveOperationException | InaccessibleObjectException notOpen) {
      return;
    }
  }
}
