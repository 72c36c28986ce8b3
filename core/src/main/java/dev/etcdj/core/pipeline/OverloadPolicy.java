package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;

/// Decides whether a call runs now, waits or is refused. This is all that `core` knows of overload
/// control: each call gets a [Permit] when it opens, and asks that permit before it uses memory,
/// proposes an entry or reads the store.
///
/// [AdmitAll] is the simplest policy. All event loops call a policy concurrently.
public interface OverloadPolicy {
  /// @throws EtcdException if the call is refused
  UnaryPermit acquire(UnaryLifecycle<?> call);

  /// @throws EtcdException if the call is refused
  StreamPermit acquire(StreamLifecycle<?> call);

  /// Called with each error before it is sent, so that the policy can count refusals.
  ///
  /// @return the error to send
  EtcdException onError(EtcdException error);
}
