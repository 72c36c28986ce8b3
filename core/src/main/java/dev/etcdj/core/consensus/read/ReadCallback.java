package dev.etcdj.core.consensus.read;

import dev.etcdj.proto.status.EtcdException;

/// Receives the outcome of the wait that precedes a linearizable read. One method is called, once,
/// on any thread. It must be fast and must not block.
public interface ReadCallback {
  /// Signals that the read may be served from the local store.
  void ready();

  /// Signals that the read has failed and must not be served.
  void failed(EtcdException cause);

  /// Returns false if the caller needs only the quorum's confirmation. [#ready] is then called
  /// without waiting for the read index to be applied.
  default boolean readsStore() {
    return true;
  }
}
