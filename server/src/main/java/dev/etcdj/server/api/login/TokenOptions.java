package dev.etcdj.server.api.login;

import dev.etcdj.server.config.AuthConfig;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.slf4j.LoggerFactory;

/// What `--auth-token` says, with the keys that it names already read.
public sealed interface TokenOptions {
  /// @param ttlNanos after its last use
  record Simple(long ttlNanos) implements TokenOptions {}

  /// See [JwtOptions].
  record Jwt(JwtOptions options) implements TokenOptions {}

  /// Tokens live that long when 0 is configured.
  int DEFAULT_TTL_SECONDS = 300;

  /// @throws IllegalArgumentException with one line for the operator
  static TokenOptions of(AuthConfig config) {
    String kind = config.token().split(",", 2)[0];
    Map<String, String> options = options(config.token());
    return switch (kind) {
      case "simple" -> {
        int seconds = config.simpleTokenSeconds();
        yield new Simple((seconds > 0 ? seconds : DEFAULT_TTL_SECONDS) * 1_000_000_000L);
      }
      case "jwt" -> {
        warnOfUnknown(options.keySet());
        yield new Jwt(JwtOptions.of(options));
      }
      default -> throw invalid();
    };
  }

  private static Map<String, String> options(String token) {
    Map<String, String> options = new LinkedHashMap<>();
    String[] parts = token.split(",", -1);
    for (int i = 1; i < parts.length; i++) {
      int equals = parts[i].indexOf('=');
      if (equals <= 0) {
        throw invalid();
      }
      String name = parts[i].substring(0, equals);
      if (options.putIfAbsent(name, parts[i].substring(equals + 1)) != null) {
        throw invalid();
      }
    }
    return options;
  }

  private static IllegalArgumentException invalid() {
    return new IllegalArgumentException("auth: invalid auth options");
  }

  private static void warnOfUnknown(Set<String> names) {
    Set<String> known = Set.of("sign-method", "pub-key", "priv-key", "ttl");
    for (String name : names) {
      if (!known.contains(name)) {
        LoggerFactory.getLogger(TokenOptions.class)
            .atWarn()
            .addKeyValue("option", name)
            .log("unknown JWT options");
      }
    }
  }
}
