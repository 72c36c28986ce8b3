package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import org.jspecify.annotations.Nullable;

/// Identifies the caller from the credentials of a call. It runs on the call's event loop, and only
/// while authentication is enabled.
@FunctionalInterface
public interface Authenticator {
  /// Returns the caller's identity. Throws an [dev.etcdj.proto.status.EtcdException] if the
  /// caller's credentials are invalid.
  ///
  /// @param callback is used if this member has not yet applied the entry that created the caller's
  ///     token. It is called when the wait for that entry ends, and must then repeat the
  ///     authentication
  /// @return null if the call has to wait for `callback`
  @Nullable AuthInfo authenticate(Call call, ReadCallback callback);
}
