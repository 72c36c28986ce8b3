package dev.etcdj.server.transport.keys;

import dev.etcdj.proto.x509.Pem;
import java.io.IOException;
import java.io.StringReader;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.util.function.Function;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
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
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.jspecify.annotations.Nullable;

/// Keys in PEM: private ones as PKCS#8, PKCS#1 (RSA) or SEC 1 (EC), public ones as such, as PKCS#1,
/// or inside a certificate. The first part that is one counts.
public final class PemKeys {
  private static final JcaPEMKeyConverter CONVERTER = new JcaPEMKeyConverter();

  private PemKeys() {}

  /// @throws IllegalArgumentException when there is no private key that can be read
  public static PrivateKey privateKey(byte[] pem) {
    PrivateKeyInfo found =
        first(
            pem,
            part ->
                switch (part) {
                  case PrivateKeyInfo info -> info;
                  case PEMKeyPair pair -> pair.getPrivateKeyInfo();
                  default -> null;
                });
    try {
      return CONVERTER.getPrivateKey(found);
    } catch (IOException e) {
      throw new IllegalArgumentException("not a private key: " + e.getMessage(), e);
    }
  }

  /// @throws IllegalArgumentException when there is no public key that can be read
  public static PublicKey publicKey(byte[] pem) {
    return convert(
        first(
            pem,
            part ->
                switch (part) {
                  case SubjectPublicKeyInfo info -> info;
                  case X509CertificateHolder certificate -> certificate.getSubjectPublicKeyInfo();
                  default -> null;
                }));
  }

  /// The public key that belongs to a private one.
  ///
  /// @throws IllegalArgumentException for keys of other kinds than RSA, EC and Ed25519
  public static PublicKey publicOf(PrivateKey key) {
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
      return convert(SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(other));
    } catch (IOException e) {
      throw new IllegalArgumentException("no public key for this private key", e);
    }
  }

  private static PublicKey convert(SubjectPublicKeyInfo info) {
    try {
      return CONVERTER.getPublicKey(info);
    } catch (IOException e) {
      throw new IllegalArgumentException("not a public key: " + e.getMessage(), e);
    }
  }

  private static <T> T first(byte[] pem, Function<Object, @Nullable T> wanted) {
    String text = Pem.text(pem);
    try (PEMParser parser = new PEMParser(new StringReader(text))) {
      for (Object part = parser.readObject(); part != null; part = parser.readObject()) {
        T found = wanted.apply(part);
        if (found != null) {
          return found;
        }
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("invalid key: " + e.getMessage(), e);
    }
    throw new IllegalArgumentException("invalid key: key must be a PEM encoded key");
  }
}
