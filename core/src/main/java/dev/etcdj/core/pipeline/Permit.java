package dev.etcdj.core.pipeline;

import dev.etcdj.proto.status.EtcdException;

/// The capacity that one open call holds. All methods run on the call's event loop. A policy that
/// needs the capacity back may end the call at any time.
public interface Permit {
  /// @throws EtcdException if this member sheds calls of this kind, so that their clients try
  ///     another member
  void checkServing();

  /// Releases the call's memory. Idempotent.
  void release();
}
