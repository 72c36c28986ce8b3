package dev.etcdj.client.transport;

import org.jspecify.annotations.Nullable;

/// Gives the auth token that requests carry in the metadata key `token`. Called for each attempt
/// on any thread; it must not block. For tokens that come from elsewhere: a client that has a
/// password gets and renews its own.
///
/// ```java
/// config.withTokens(currentJwt::get);
/// ```
@FunctionalInterface
public interface TokenSource {
  /// Requests go out without a token.
  ///
  /// @deprecated use [#none()]
  @Deprecated TokenSource NONE = none();

  /// Requests go out without a token.
  static TokenSource none() {
    return () -> null;
  }

  /// @return the token to send now, or null to send none
  @Nullable String token();

  /// The client does not call this.
  ///
  /// @deprecated remove the override; [#token()] is called for each attempt
  @Deprecated
  default void rejected(String token) {}
}
