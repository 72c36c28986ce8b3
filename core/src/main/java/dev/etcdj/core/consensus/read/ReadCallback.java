package dev.etcdj.core.consensus.read;

import dev.etcdj.proto.status.EtcdException;

/// Receives the one outcome of a wait for linearizability. Called from any thread, must be cheap
/// and must not block.
public interface ReadCallback {
  /// What the store holds now may be answered from.
  void ready();

  /// It may not.
  void failed(EtcdException why);

  /// False for one that wants the quorum's answer alone, and is [#ready] however far the store is
  /// behind.
  default boolean readsStore() {
    return true;
  }
}
