package dev.etcdj.server.api.login;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.crypto.opts.AllowWeakRSAKey;
import com.nimbusds.jose.jwk.Curve;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.server.config.Durations;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECKey;
import java.security.interfaces.RSAKey;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// How JSON Web Tokens are signed and verified (AUTH-62, AUTH-63).
///
/// @param signer null when this member verifies only
public record JwtOptions(
    JWSAlgorithm algorithm, @Nullable JWSSigner signer, JWSVerifier verifier, Duration ttl) {
  private static final Pattern SIGN_METHODS = Pattern.compile("(HS|RS|PS|ES)(256|384|512)|EdDSA");
  private static final int MIN_SECRET_BYTES = 64;
  private static final String DEFAULT_TTL = "5m";

  /// @param options by their names on the command line; unknown ones were told of already
  /// @throws IllegalArgumentException with one line for the operator
  static JwtOptions of(Map<String, String> options) {
    String method = options.getOrDefault("sign-method", "");
    if (!SIGN_METHODS.matcher(method).matches()) {
      throw new IllegalArgumentException("auth: invalid auth signature method");
    }
    JWSAlgorithm algorithm = JWSAlgorithm.parse(method);
    Duration ttl = Duration.ofNanos(Durations.parse(options.getOrDefault("ttl", DEFAULT_TTL)));
    try {
      byte[] privateFile = file(options.get("priv-key"));
      byte[] publicFile = file(options.get("pub-key"));
      return JWSAlgorithm.Family.HMAC_SHA.contains(algorithm)
          ? withSecret(algorithm, privateFile, ttl)
          : withKeyPair(algorithm, privateFile, publicFile, ttl);
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    } catch (JOSEException e) {
      throw new IllegalArgumentException("auth: invalid key: " + e.getMessage(), e);
    }
  }

  private static JwtOptions withSecret(JWSAlgorithm algorithm, byte @Nullable [] file, Duration ttl)
      throws JOSEException {
    if (file == null || file.length == 0) {
      throw new IllegalArgumentException("auth: missing key data");
    }
    // Nimbus refuses a short secret and etcd accepts it. HMAC itself pads a secret with zeros to a
    // block of at least 64 bytes (RFC 2104), so this padding changes no signature.
    byte[] secret = Arrays.copyOf(file, Math.max(file.length, MIN_SECRET_BYTES));
    return new JwtOptions(algorithm, new MACSigner(secret), new MACVerifier(secret), ttl);
  }

  private static JwtOptions withKeyPair(
      JWSAlgorithm algorithm,
      byte @Nullable [] privateFile,
      byte @Nullable [] publicFile,
      Duration ttl)
      throws JOSEException, IOException {
    PrivateKey signing =
        privateFile == null ? null : Pem.privateKey(privateFile, "the file of priv-key");
    PublicKey given = publicFile == null ? null : PemKeys.publicKey(publicFile);
    requireKind(algorithm, signing, "private");
    requireKind(algorithm, given, "public");
    PublicKey own = signing == null ? null : PemKeys.publicOf(signing);
    PublicKey verifying = given != null ? given : own;
    if (verifying == null) {
      throw new IllegalArgumentException("auth: missing key data");
    }
    if (own != null && !own.equals(verifying)) {
      throw new IllegalArgumentException("auth: public and private keys don't match");
    }
    return new JwtOptions(
        algorithm, signing == null ? null : signer(signing), verifier(verifying), ttl);
  }

  private static JWSSigner signer(PrivateKey key) throws JOSEException {
    return switch (key) {
      case RSAKey _ -> new RSASSASigner(key, Set.of(AllowWeakRSAKey.getInstance()));
      case ECPrivateKey ec -> new ECDSASigner(ec);
      default -> new JdkEd25519(key);
    };
  }

  private static JWSVerifier verifier(PublicKey key) throws JOSEException {
    return switch (key) {
      case RSAPublicKey rsa -> new RSASSAVerifier(rsa);
      case ECPublicKey ec -> new ECDSAVerifier(ec);
      default -> new JdkEd25519(key);
    };
  }

  private static byte @Nullable [] file(@Nullable String path) throws IOException {
    return path == null || path.isEmpty() ? null : Pem.read(Path.of(path));
  }

  private static void requireKind(JWSAlgorithm algorithm, @Nullable Key key, String which) {
    boolean suits =
        switch (key) {
          case null -> true;
          case RSAKey _ ->
              key.getAlgorithm().equals("RSA") && JWSAlgorithm.Family.RSA.contains(algorithm);
          case ECKey ec ->
              JWSAlgorithm.Family.EC.contains(algorithm)
                  && Curve.forJWSAlgorithm(algorithm)
                      .contains(Curve.forECParameterSpec(ec.getParams()));
          case EdECKey ed ->
              algorithm.equals(JWSAlgorithm.EdDSA) && ed.getParams().getName().equals("Ed25519");
          default -> false;
        };
    if (!suits) {
      throw new IllegalArgumentException(
          "auth: key is not a valid " + which + " key for " + algorithm);
    }
  }
}
