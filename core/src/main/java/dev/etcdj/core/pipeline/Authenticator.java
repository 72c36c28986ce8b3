package dev.etcdj.core.pipeline;

import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import org.jspecify.annotations.Nullable;

/// Finds out who a caller is. Asked for every call while authentication is on, on its loop.
@FunctionalInterface
public interface Authenticator {
  /// Who made `call`. Throws an [dev.etcdj.proto.status.EtcdException] when what he says of himself
  /// is not true.
  ///
  /// @param waiting is called back when the caller cannot be recognised yet, because this member
  ///     has not applied the entry that made his token; whoever asks then asks again
  /// @return null when `waiting` will be called
  @Nullable AuthInfo authenticate(Call call, ReadCallback waiting);
}
