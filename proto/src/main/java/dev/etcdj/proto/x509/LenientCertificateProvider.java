package dev.etcdj.proto.x509;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.security.cert.CertificateParsingException;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Lets the JDK's TLS carry certificates that the JDK's parser refuses and Go's accepts, such as
/// one with an empty subject whose alternative names are not marked critical.
///
/// The handshake parses certificates with the first `X.509` factory of the JVM before any trust
/// manager sees them. This provider passes every call on to the factory that was first before it.
/// Only when that fails inside a handshake does it return a [ParsedCertificate]. Other trust
/// managers still refuse such a certificate, because they parse it again.
///
/// In a handshake, only DER goes to the JDK's parser. That parser would read anything else as PEM,
/// and so give the other side's text to the JDK's Base64 decoder (CVE-2026-114938).
public final class LenientCertificateProvider extends Provider {
  private static final long serialVersionUID = 1L;
  private static final String NAME = "etcd-j-x509";

  private LenientCertificateProvider(Provider strict) {
    super(NAME, "1", "X.509 certificates that Go accepts, in TLS handshakes");
    putService(
        new Service(this, "CertificateFactory", "X.509", Factory.class.getName(), null, null) {
          @Override
          public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
            try {
              return new Factory(CertificateFactory.getInstance("X.509", strict));
            } catch (CertificateException e) {
              throw new NoSuchAlgorithmException(e);
            }
          }
        });
  }

  /// Installs it for the whole JVM, once.
  public static synchronized void install() {
    if (Security.getProvider(NAME) == null) {
      try {
        Provider strict = CertificateFactory.getInstance("X.509").getProvider();
        Security.insertProviderAt(new LenientCertificateProvider(strict), 1);
      } catch (CertificateException e) {
        throw new IllegalStateException("this JVM cannot read X.509 certificates", e);
      }
    }
  }

  private static final class Factory extends CertificateFactorySpi {
    private final CertificateFactory strict;

    Factory(CertificateFactory strict) {
      this.strict = strict;
    }

    @Override
    public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
      if (!(in instanceof ByteArrayInputStream bytes) || !isCalledByTls()) {
        return strict.generateCertificate(in);
      }
      // A handshake makes a new stream for each certificate.
      byte[] der = bytes.readAllBytes();
      if (der.length == 0 || der[0] != Der.SEQUENCE) {
        throw new CertificateParsingException("x509: malformed certificate");
      }
      try {
        return strict.generateCertificate(new ByteArrayInputStream(der));
      } catch (CertificateException e) {
        return new ParsedCertificate(der);
      }
    }

    private static boolean isCalledByTls() {
      // This method, the one above, CertificateFactory, and then the caller.
      return StackWalker.getInstance()
          .walk(
              frames ->
                  frames
                      .limit(4)
                      .anyMatch(it -> it.getClassName().startsWith("sun.security.ssl.")));
    }

    @Override
    public Collection<? extends Certificate> engineGenerateCertificates(InputStream in)
        throws CertificateException {
      return strict.generateCertificates(in);
    }

    @Override
    public CRL engineGenerateCRL(InputStream in) throws CRLException {
      return strict.generateCRL(in);
    }

    @Override
    public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
      return strict.generateCRLs(in);
    }

    @Override
    public CertPath engineGenerateCertPath(InputStream in) throws CertificateException {
      return strict.generateCertPath(in);
    }

    @Override
    public CertPath engineGenerateCertPath(InputStream in, String encoding)
        throws CertificateException {
      return strict.generateCertPath(in, encoding);
    }

    @Override
    public CertPath engineGenerateCertPath(List<? extends Certificate> certificates)
        throws CertificateException {
      return strict.generateCertPath(certificates);
    }

    @Override
    public Iterator<String> engineGetCertPathEncodings() {
      return strict.getCertPathEncodings();
    }
  }
}
