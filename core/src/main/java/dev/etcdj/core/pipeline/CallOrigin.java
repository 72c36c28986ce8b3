package dev.etcdj.core.pipeline;

import org.jspecify.annotations.Nullable;

/// The client, connection and event loop of a request. A call that is made on behalf of another
/// call inherits its origin.
public interface CallOrigin {
  /// The client's credentials and address.
  Caller caller();

  /// Whether the client has sent `hasleader: true`, so that the call must fail while there is no
  /// leader (WATCH-100).
  boolean requiresLeader();

  /// The `client-api-version` metadata, or null if the client has sent none.
  byte @Nullable [] clientApiVersion();

  /// Whether the client says that it only inspects the member, as `etcdctl-j doctor` does.
  default boolean claimsToInspect() {
    return false;
  }

  /// An opaque key that is equal for all calls of one connection.
  Object connection();

  /// Closes the connection of a client that does not read its response, which frees the response's
  /// memory. Does nothing if there is no connection. Thread-safe.
  default void disconnect() {}

  /// A number that changes whenever the client accepts bytes of this call. Must be called on the
  /// call's event loop.
  default long sendProgress() {
    return 0;
  }

  /// The call's event loop. Thread-safe.
  CallExecutor loop();
}
