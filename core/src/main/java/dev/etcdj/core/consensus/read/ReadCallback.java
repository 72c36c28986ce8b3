package dev.etcdj.core.consensus.read;

import dev.etcdj.proto.status.EtcdException;
import java.util.Optional;
import java.util.function.Consumer;

/// Is notified when a linearizable read may be served, or has failed. Either [#ready] or [#failed]
/// is called, once, on any thread. Both methods must be fast and must not block.
public interface ReadCallback {
  /// Signals that the read may be served from the local store.
  void ready();

  /// Signals that the read has failed and must not be served.
  void failed(EtcdException cause);

  /// Returns whether the caller will read the store. A caller that only needs a quorum to confirm
  /// the leader returns false. [#ready] is then called without waiting for the read index to be
  /// applied.
  default boolean readsStore() {
    return true;
  }

  /// Returns a callback that passes the error of a read, if it has one, to `outcome`.
  static ReadCallback of(Consumer<Optional<EtcdException>> outcome) {
    return new ReadCallback() {
      @Override
      public void ready() {
        outcome.accept(Optional.empty());
      }

      @Override
      public void failed(EtcdException cause) {
        outcome.accept(Optional.of(cause));
      }
    };
  }
}
