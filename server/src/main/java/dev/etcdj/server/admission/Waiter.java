package dev.etcdj.server.admission;

import dev.etcdj.proto.status.EtcdException;

/// A call that waits for capacity. One of the methods is called once, on any thread.
public interface Waiter {
  /// The call may go on.
  void granted();

  /// The call is refused, or has waited too long.
  void failed(EtcdException why);
}
