package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;

/// Represents the resources, such as memory, that the [OverloadPolicy] has granted to one open
/// call. The policy may end the call at any time to get these resources back. All methods run on
/// the call's event loop.
public interface Permit {
  /// Checks that this member currently serves calls of this kind.
  ///
  /// @throws EtcdException if the member is unhealthy and refuses the call, so that the client
  ///     tries another member
  void checkServing();

  /// Releases the call's memory, as soon as no work that cannot be withdrawn refers to the call.
  /// Idempotent.
  void release();
}
