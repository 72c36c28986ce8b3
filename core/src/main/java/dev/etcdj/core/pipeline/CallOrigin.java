package dev.etcdj.core.pipeline;

import org.jspecify.annotations.Nullable;

/// Where a request comes from. What a call that is made on behalf of another one has from that.
public interface CallOrigin {
  /// Who called.
  Caller caller();

  /// Whether the caller wants to be turned away while there is no leader (WATCH-100).
  boolean requiresLeader();

  /// What the caller says about the version of its library, null when it says nothing.
  byte @Nullable [] clientApiVersion();

  /// Whether the client says that it only inspects the member, as `etcdctl-j doctor` does.
  default boolean claimsToInspect() {
    return false;
  }

  /// An opaque key that is equal for all calls of one connection.
  Object connection();

  /// Closes the connection of a caller that does not read its answer, which frees the answer's
  /// memory. Nothing happens where there is no connection. Any thread.
  default void disconnect() {}

  /// A number that changes whenever the client takes bytes of this call. On the call's loop.
  default long sendProgress() {
    return 0;
  }

  /// Where the call lives. Any thread.
  CallExecutor loop();
}
