package dev.etcdj.core.consensus.read;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Waits until this member has applied all entries that it currently knows to be committed, for at
/// most one second (LIM-10). A member uses this wait before it makes a decision from its local
/// state, which might otherwise be out of date.
public record CommittedWait(RaftHandle raft, AppliedWaits waits, Timers timers) {
  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  /// Starts the wait, and runs exactly one of the two callbacks. `applied` runs immediately on this
  /// thread, or later, usually on the apply loop. `onTimeout` runs on the timer thread.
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
