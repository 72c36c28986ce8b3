package dev.etcdj.server.api.login;

import dev.etcdj.server.config.Durations;
import dev.etcdj.server.transport.keys.KeyFiles;
import dev.etcdj.server.transport.keys.PemKeys;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// How JSON Web Tokens are signed and verified (AUTH-62, AUTH-63).
///
/// @param signingKey null when this member verifies only
public record JwtOptions(
    JwtAlgorithm algorithm, @Nullable Key signingKey, Key verifyingKey, Duration ttl) {
  private static final String DEFAULT_TTL = "5m";

  /// @param options by their names on the command line; unknown ones were told of already
  /// @throws IllegalArgumentException with one line for the operator
  static JwtOptions of(Map<String, String> options) {
    JwtAlgorithm algorithm =
        Arrays.stream(JwtAlgorithm.values())
            .filter(known -> known.name().equals(options.get("sign-method")))
            .findAny()
            .orElseThrow(() -> new IllegalArgumentException("auth: invalid auth signature method"));
    Duration ttl = Duration.ofNanos(Durations.parse(options.getOrDefault("ttl", DEFAULT_TTL)));
    byte[] privateFile = file(options.get("priv-key"));
    byte[] publicFile = file(options.get("pub-key"));
    if (algorithm.isSymmetric()) {
      if (privateFile == null || privateFile.length == 0) {
        throw new IllegalArgumentException("auth: missing key data");
      }
      Key secret = new SecretKeySpec(privateFile, algorithm.jcaName());
      return new JwtOptions(algorithm, secret, secret, ttl);
    }
    PrivateKey signing = privateFile == null ? null : PemKeys.privateKey(privateFile);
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
    return new JwtOptions(algorithm, signing, verifying, ttl);
  }

  private static byte @Nullable [] file(@Nullable String path) {
    return path == null || path.isEmpty() ? null : KeyFiles.read(path);
  }

  private static void requireKind(JwtAlgorithm algorithm, @Nullable Key key, String which) {
    if (key != null && !algorithm.takes(key)) {
      throw new IllegalArgumentException(
          "auth: key is not a valid " + which + " key for " + algorithm);
    }
  }
}
