package dev.etcdj.server.config;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// How users prove who they are.
///
/// @param token `simple`, or `jwt,` and its options
/// @param simpleTokenSeconds after which a simple token that nobody used is forgotten
/// @param bcryptCost of a password's hash, 4 to 31
/// @param file declares users and roles, and enables authentication; null for none
public record AuthConfig(
    String token, int simpleTokenSeconds, int bcryptCost, @Nullable Path file) {

  /// Settings without a file of users.
  public AuthConfig(String token, int simpleTokenSeconds, int bcryptCost) {
    this(token, simpleTokenSeconds, bcryptCost, null);
  }

  /// Defaults: simple tokens, 300 s and 10.
  public static final class Builder {
    private String token = "simple";
    private int simpleTokenSeconds = 300;
    private int bcryptCost = 10;
    private @Nullable Path file;

    Builder() {}

    public Builder token(String value) {
      token = value;
      return this;
    }

    public Builder simpleTokenSeconds(int value) {
      simpleTokenSeconds = value;
      return this;
    }

    public Builder bcryptCost(int value) {
      bcryptCost = value;
      return this;
    }

    public Builder file(@Nullable Path value) {
      file = value;
      return this;
    }

    AuthConfig build() {
      return new AuthConfig(token, simpleTokenSeconds, bcryptCost, file);
    }
  }
}
