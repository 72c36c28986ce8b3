package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import org.jspecify.annotations.Nullable;

/// Identifies the caller of a call. While authentication is enabled, it runs for every call, on the
/// call's event loop.
@FunctionalInterface
public interface Authenticator {
  /// Returns the caller's identity. Throws an [dev.etcdj.proto.status.EtcdException] if its
  /// credentials are invalid.
  ///
  /// @param callback is called later if this member has not yet applied the entry that created the
  ///     caller's token. It must then repeat the authentication
  /// @return null if `callback` will be called
  @Nullable AuthInfo authenticate(Call call, ReadCallback callback);
}
