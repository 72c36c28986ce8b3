package dev.etcdj.server.member;

import dev.etcdj.mvcc.backend.BackendListener;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.mvcc.backend.CommitTimes;
import dev.etcdj.proto.check.StorageException;
import java.util.function.Consumer;

/// Forwards the events of the store's backend. The backend opens before their receivers exist, and
/// events are dropped until then: a failure also reaches the starting thread as an exception, and
/// the core checks the free space when it starts.
final class BackendEvents implements BackendListener {
  // Written by the starting thread, read by each thread that uses the backend.
  private volatile Consumer<CommitTimes> onCommit = _ -> {};
  private volatile Consumer<StorageException> onFailure = _ -> {};
  private volatile Runnable onSpaceChange = () -> {};

  void onCommit(Consumer<CommitTimes> receiver) {
    onCommit = receiver;
  }

  void onFailure(Consumer<StorageException> receiver) {
    onFailure = receiver;
  }

  void onSpaceChange(Runnable receiver) {
    onSpaceChange = receiver;
  }

  @Override
  public void committed(CommitTimes times) {
    onCommit.accept(times);
  }

  @Override
  public void failed(StorageException cause) {
    onFailure.accept(cause);
  }

  @Override
  public void spaceChanged(BackendSpace space) {
    onSpaceChange.run();
  }
}
