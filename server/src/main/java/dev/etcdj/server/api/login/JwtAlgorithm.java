package dev.etcdj.server.api.login;

import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.ECKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import javax.crypto.Mac;
import org.jspecify.annotations.Nullable;

/// The ways to sign a JSON Web Token (RFC 7518 §3, RFC 8037).
public enum JwtAlgorithm {
  HS256("HmacSHA256", null, 0),
  HS384("HmacSHA384", null, 0),
  HS512("HmacSHA512", null, 0),
  RS256("SHA256withRSA", "RSA", 0),
  RS384("SHA384withRSA", "RSA", 0),
  RS512("SHA512withRSA", "RSA", 0),
  PS256("SHA-256", "RSA", 32),
  PS384("SHA-384", "RSA", 48),
  PS512("SHA-512", "RSA", 64),
  ES256("SHA256withECDSAinP1363Format", "EC", 256),
  ES384("SHA384withECDSAinP1363Format", "EC", 384),
  ES512("SHA512withECDSAinP1363Format", "EC", 521),
  EdDSA("Ed25519", "EdDSA", 0);

  private final String jcaName;
  private final @Nullable String keyAlgorithm;
  // Of the salt in bytes for PS, of the curve in bits for ES.
  private final int size;

  JwtAlgorithm(String jcaName, @Nullable String keyAlgorithm, int size) {
    this.jcaName = jcaName;
    this.keyAlgorithm = keyAlgorithm;
    this.size = size;
  }

  /// Whether one secret both signs and verifies.
  boolean isSymmetric() {
    return keyAlgorithm == null;
  }

  /// The JDK's name, for the secret's key.
  String jcaName() {
    return jcaName;
  }

  /// Whether a key is of the right kind.
  boolean takes(Key key) {
    return key.getAlgorithm().equals(keyAlgorithm)
        && (!(key instanceof ECKey ec) || ec.getParams().getOrder().bitLength() == size);
  }

  byte[] sign(Key key, byte[] content) throws GeneralSecurityException {
    if (isSymmetric()) {
      Mac mac = Mac.getInstance(jcaName);
      mac.init(key);
      return mac.doFinal(content);
    }
    Signature signature = signature();
    signature.initSign((PrivateKey) key);
    signature.update(content);
    return signature.sign();
  }

  boolean verify(Key key, byte[] content, byte[] signed) throws GeneralSecurityException {
    if (isSymmetric()) {
      return MessageDigest.isEqual(sign(key, content), signed);
    }
    Signature signature = signature();
    signature.initVerify((PublicKey) key);
    signature.update(content);
    return signature.verify(signed);
  }

  private Signature signature() throws GeneralSecurityException {
    if (!name().startsWith("PS")) {
      return Signature.getInstance(jcaName);
    }
    Signature signature = Signature.getInstance("RSASSA-PSS");
    signature.setParameter(
        new PSSParameterSpec(jcaName, "MGF1", new MGF1ParameterSpec(jcaName), size, 1));
    return signature;
  }
}
