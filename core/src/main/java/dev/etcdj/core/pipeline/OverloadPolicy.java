package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;

/// Decides whether a call runs now, waits or is refused. Each call gets a [Permit] from the policy
/// when it opens. The call asks its permit before it uses memory, proposes an entry or reads the
/// store. `core` uses overload control only through the policy and its permits.
///
/// The server's `OverloadControl` implements this interface, and tests use the fixture
/// `AdmitAll`. A policy must be thread-safe, because all event loops call it.
public interface OverloadPolicy {
  /// @throws EtcdException if the call is refused
  UnaryPermit acquire(UnaryLifecycle<?> call);

  /// @throws EtcdException if the call is refused
  StreamPermit acquire(StreamLifecycle<?> call);

  /// Called before an error is sent to a client, so that the policy can count refusals.
  ///
  /// @return the error to send
  EtcdException onError(EtcdException error);
}
