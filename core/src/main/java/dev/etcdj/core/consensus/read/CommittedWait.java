package dev.etcdj.core.consensus.read;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Waits until this member has applied all entries that it currently knows to be committed, for at
/// most one second (LIM-10). A member uses this wait before it makes a decision from its local
/// state, which might otherwise be out of date.
public record CommittedWait(RaftHandle raft, AppliedWaits waits, Timers timers) {
  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  /// Starts the wait, and runs exactly one of the two callbacks. `applied` runs immediately on this
  /// thread, or later, usually on the apply loop. `onTimeout` runs on the timer thread.
  public void await(Runnable applied, Consumer<EtcdException> onTimeout) {
    AtomicBoolean completed = new AtomicBoolean();
    AtomicReference<Timers.@Nullable Handle> timer = new AtomicReference<>();
    Timers.Handle wait =
        waits.await(
            raft.view().committed(),
            () -> {
              if (completed.compareAndSet(false, true)) {
                cancel(timer);
                applied.run();
              }
            });
    if (completed.get()) {
      return;
    }
    timer.set(
        timers.after(
            TIMEOUT_NANOS,
            () -> {
              if (completed.compareAndSet(false, true)) {
                // The apply loop may be stalled for good.
                wait.cancel();
                onTimeout.accept(RpcError.TIMEOUT_WAIT_APPLIED_INDEX.exception());
              }
            }));
  }

  /// A timer that is set too late for this finds the wait completed.
  private static void cancel(AtomicReference<Timers.@Nullable Handle> timer) {
    Timers.Handle running = timer.get();
    if (running != null) {
      running.cancel();
    }
  }
}
