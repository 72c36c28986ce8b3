package dev.etcdj.core.consensus.read;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Waits until all entries that are currently committed have been applied, for at most one second
/// (LIM-10). A member does so before it makes a decision from its local state.
public record CommittedWait(RaftHandle raft, AppliedWaits waits, Timers timers) {
  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  /// Runs exactly one of the callbacks: `applied` on this thread or the apply loop, or `onTimeout`
  /// on the timer thread.
  public void await(Runnable applied, Consumer<EtcdException> onTimeout) {
    AtomicBoolean completed = new AtomicBoolean();
    Timers.Handle timer =
        timers.after(
            TIMEOUT_NANOS,
            () -> {
              if (completed.compareAndSet(false, true)) {
                onTimeout.accept(RpcError.TIMEOUT_WAIT_APPLIED_INDEX.exception());
              }
            });
    waits.await(
        raft.view().committed(),
        () -> {
          if (completed.compareAndSet(false, true)) {
            timer.cancel();
            applied.run();
          }
        });
  }
}
