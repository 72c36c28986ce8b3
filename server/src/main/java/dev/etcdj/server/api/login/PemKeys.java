package dev.etcdj.server.api.login;

import dev.etcdj.proto.x509.Pem;
import java.io.IOException;
import java.io.StringReader;
import java.security.PrivateKey;
import java.security.PublicKey;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/// Finds the public key that verifies tokens. In PEM it stands as such, as PKCS#1, or inside a
/// certificate, and the first part that is one counts.
final class PemKeys {
  private static final JcaPEMKeyConverter CONVERTER = new JcaPEMKeyConverter();

  private PemKeys() {}

  /// @throws IllegalArgumentException when there is no public key that can be read
  static PublicKey publicKey(byte[] pem) {
    try (PEMParser parser = new PEMParser(new StringReader(Pem.text(pem)))) {
      for (Object part = parser.readObject(); part != null; part = parser.readObject()) {
        if (part instanceof X509CertificateHolder certificate) {
          return CONVERTER.getPublicKey(certificate.getSubjectPublicKeyInfo());
        } else if (part instanceof SubjectPublicKeyInfo info) {
          return CONVERTER.getPublicKey(info);
        }
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("invalid key: " + e.getMessage(), e);
    }
    throw new IllegalArgumentException("invalid key: key must be a PEM encoded key");
  }

  /// The public key that belongs to a private one.
  ///
  /// @throws IllegalArgumentException for keys of other kinds than RSA, EC and Ed25519
  static PublicKey publicOf(PrivateKey key) {
    try {
      AsymmetricKeyParameter other =
          switch (PrivateKeyFactory.createKey(key.getEncoded())) {
            case RSAPrivateCrtKeyParameters rsa ->
                new RSAKeyParameters(false, rsa.getModulus(), rsa.getPublicExponent());
            case ECPrivateKeyParameters ec ->
                new ECPublicKeyParameters(
                    ec.getParameters().getG().multiply(ec.getD()), ec.getParameters());
            case Ed25519PrivateKeyParameters ed -> ed.generatePublicKey();
            default -> throw new IllegalArgumentException("a private key of an unknown kind");
          };
      return CONVERTER.getPublicKey(SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(other));
    } catch (IOException e) {
      throw new IllegalArgumentException("no public key for this private key", e);
    }
  }
}
