package dev.etcdj.core.pipeline;

import org.jspecify.annotations.Nullable;

/// Where a call comes from: its client, its connection and its event loop. If the server makes a
/// nested call on behalf of another call, as it does for a `Lock` request, the nested call has the
/// origin of the outer call.
public interface CallOrigin {
  /// The client's credentials and address.
  Caller caller();

  /// The heap that the call holds for the client's token, which may have any length.
  default int tokenBytes() {
    String token = caller().token();
    return token == null ? 0 : token.length();
  }

  /// Whether the client has sent the metadata `hasleader: true`. If so, the call must fail while
  /// this member has no leader (WATCH-100).
  boolean requiresLeader();

  /// The `client-api-version` metadata, or null if the client has sent none.
  byte @Nullable [] clientApiVersion();

  /// Whether the call's metadata says that the client is a diagnostic tool, such as `etcdctl-j
  /// doctor`. The server may leave such calls out of its rankings of the heaviest requests.
  default boolean claimsToInspect() {
    return false;
  }

  /// An object that identifies the call's connection. Calls on the same connection return equal
  /// objects.
  Object connection();

  /// Closes the client's connection. Overload control uses this to free the memory of a response
  /// that the client does not read. Does nothing if the call has no connection. Thread-safe.
  default void disconnect() {}

  /// Returns a number that changes whenever the client accepts more bytes of this call's responses.
  /// Comparing two values shows whether the client is still reading. Must be called on the call's
  /// event loop.
  default long sendProgress() {
    return 0;
  }

  /// The call's event loop. Thread-safe.
  CallExecutor loop();
}
