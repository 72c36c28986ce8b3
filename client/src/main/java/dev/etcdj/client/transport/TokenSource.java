package dev.etcdj.client.transport;

import org.jspecify.annotations.Nullable;

/// Supplies the auth token that the client sends in the gRPC metadata key `token`. Use it when your
/// program obtains tokens itself, for example JWTs. With `ClientConfig.Builder.user`, the client
/// logs in and renews its token without a `TokenSource`.
///
/// ```java
/// builder.tokens(currentJwt::get);
/// ```
///
/// Thread: called on any thread, once for each attempt of a call. It must not block.
@FunctionalInterface
public interface TokenSource {
  /// Returns a source that supplies no token.
  static TokenSource none() {
    return () -> null;
  }

  /// Returns the current token, or null to send none.
  @Nullable String token();
}
