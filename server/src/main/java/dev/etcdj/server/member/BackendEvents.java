package dev.etcdj.server.member;

import dev.etcdj.mvcc.backend.BackendListener;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.mvcc.backend.CommitTimes;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.member.assembly.MemberCore;
import java.util.function.Consumer;

/// Forwards the events of the store's backend. This is a true cycle: the backend takes its listener
/// when it opens, and the core that receives the events is loaded from the open backend.
///
/// Earlier events are dropped. A failure also reaches the starting thread as an exception, and the
/// core checks the free space when it starts.
final class BackendEvents implements BackendListener {
  // Written by the starting thread, read by each thread that uses the backend.
  private volatile Consumer<CommitTimes> onCommit = _ -> {};
  private volatile Consumer<StorageException> onFailure = _ -> {};
  private volatile Runnable onSpaceChange = () -> {};

  void forwardTo(MemberCore core, MemberMetrics metrics, MemberLifecycle lifecycle) {
    onCommit = metrics::committed;
    onFailure = lifecycle::fail;
    onSpaceChange = core::spaceChanged;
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
