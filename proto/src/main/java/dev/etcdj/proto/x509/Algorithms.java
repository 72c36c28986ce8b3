package dev.etcdj.proto.x509;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateParsingException;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Map;
import java.util.Set;

/// The key types and signature algorithms that Go accepts.
final class Algorithms {
  private static final String ED25519 = "1.3.101.112";
  private static final String RSA_PSS = "1.2.840.113549.1.1.10";
  private static final String MGF1 = "1.2.840.113549.1.1.8";
  private static final int MIN_RSA_BITS = 1024;

  /// P-256, P-384 and P-521. The JDK has no P-224.
  private static final Set<String> CURVES =
      Set.of("1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35");

  private static final Map<String, String> SIGNATURES =
      Map.ofEntries(
          Map.entry("1.2.840.113549.1.1.11", "SHA256withRSA"),
          Map.entry("1.2.840.113549.1.1.12", "SHA384withRSA"),
          Map.entry("1.2.840.113549.1.1.13", "SHA512withRSA"),
          Map.entry("1.2.840.10045.4.3.2", "SHA256withECDSA"),
          Map.entry("1.2.840.10045.4.3.3", "SHA384withECDSA"),
          Map.entry("1.2.840.10045.4.3.4", "SHA512withECDSA"),
          Map.entry(RSA_PSS, "RSASSA-PSS"),
          Map.entry(ED25519, "Ed25519"));

  private static final Map<String, String> INSECURE =
      Map.of(
          "1.2.840.113549.1.1.4", "MD5-RSA",
          "1.2.840.113549.1.1.5", "SHA1-RSA",
          "1.3.14.3.2.29", "SHA1-RSA",
          "1.2.840.10045.4.1", "ECDSA-SHA1");

  private static final Map<String, Integer> DIGEST_BITS =
      Map.of(
          "2.16.840.1.101.3.4.2.1", 256,
          "2.16.840.1.101.3.4.2.2", 384,
          "2.16.840.1.101.3.4.2.3", 512);

  private Algorithms() {}

  /// The JDK's factory for keys with this AlgorithmIdentifier.
  static KeyFactory keyFactory(Der algorithm) throws GeneralSecurityException {
    String id = algorithm.next(Der.OID).oid();
    return switch (id) {
      case "1.2.840.113549.1.1.1" -> KeyFactory.getInstance("RSA");
      case ED25519 -> KeyFactory.getInstance("Ed25519");
      case "1.2.840.10045.2.1" -> {
        Der curve = algorithm.optional(Der.OID);
        if (curve == null || !CURVES.contains(curve.oid())) {
          throw new NoSuchAlgorithmException("x509: unsupported elliptic curve");
        }
        yield KeyFactory.getInstance("EC");
      }
      default -> throw new NoSuchAlgorithmException("x509: unsupported key type " + id);
    };
  }

  /// Decodes a SubjectPublicKeyInfo.
  static PublicKey publicKey(byte[] info) throws GeneralSecurityException {
    PublicKey key =
        keyFactory(Der.over(info).next(Der.SEQUENCE).next(Der.SEQUENCE))
            .generatePublic(new X509EncodedKeySpec(info));
    if (key instanceof RSAPublicKey rsa && rsa.getModulus().bitLength() < MIN_RSA_BITS) {
      throw new NoSuchAlgorithmException(
          "crypto/rsa: " + rsa.getModulus().bitLength() + "-bit keys are insecure");
    }
    return key;
  }

  /// The JDK's name of a signature algorithm, or else the identifier.
  static String signatureName(String id) {
    return SIGNATURES.getOrDefault(id, id);
  }

  /// @param algorithm an AlgorithmIdentifier
  /// @throws GeneralSecurityException if the signature is wrong or its algorithm is not accepted
  static void verify(byte[] algorithm, PublicKey key, byte[] signed, byte[] signature)
      throws GeneralSecurityException {
    Der fields = Der.over(algorithm).next(Der.SEQUENCE);
    String id = fields.next(Der.OID).oid();
    String name = SIGNATURES.get(id);
    if (name == null) {
      throw unsupported(id);
    }
    Signature verifier = Signature.getInstance(name);
    if (id.equals(RSA_PSS)) {
      verifier.setParameter(pss(fields.next(Der.SEQUENCE)));
    }
    verifier.initVerify(key);
    verifier.update(signed);
    if (!verifier.verify(signature)) {
      throw new SignatureException("x509: " + key.getAlgorithm() + " verification failure");
    }
  }

  /// Go takes PSS only with one hash throughout and a salt of that hash's length.
  private static PSSParameterSpec pss(Der parameters)
      throws CertificateParsingException, NoSuchAlgorithmException {
    String hash = parameters.next(Der.CONSTRUCTED).next(Der.SEQUENCE).next(Der.OID).oid();
    Der mask = parameters.next(Der.CONSTRUCTED + 1).next(Der.SEQUENCE);
    Der salt = parameters.optional(Der.CONSTRUCTED + 2);
    Integer bits = DIGEST_BITS.get(hash);
    if (bits == null
        || salt == null
        || salt.next(Der.INTEGER).count() != bits / 8
        || !mask.next(Der.OID).oid().equals(MGF1)
        || !mask.next(Der.SEQUENCE).next(Der.OID).oid().equals(hash)) {
      throw unsupported(RSA_PSS);
    }
    String digest = "SHA-" + bits;
    return new PSSParameterSpec(digest, "MGF1", new MGF1ParameterSpec(digest), bits / 8, 1);
  }

  private static NoSuchAlgorithmException unsupported(String id) {
    return new NoSuchAlgorithmException(
        "x509: cannot verify signature: "
            + (INSECURE.containsKey(id)
                ? "insecure algorithm " + INSECURE.get(id)
                : "algorithm unimplemented"));
  }
}
