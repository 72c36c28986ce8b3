package dev.etcdj.core.consensus.read;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// For what a member decides from its own state: waits until all that is committed by now is
/// applied, for a second at most (LIM-10).
public record CommittedWait(RaftHandle raft, AppliedWaits waits, Timers timers) {
  private static final long LIMIT_NANOS = 1_000_000_000L;

  /// Runs one of the two, once: `applied` on this thread or the apply loop, `late` on that of the
  /// timers.
  public void await(Runnable applied, Consumer<EtcdException> late) {
    AtomicBoolean over = new AtomicBoolean();
    Timers.Handle timer =
        timers.after(
            LIMIT_NANOS,
            () -> {
              if (over.compareAndSet(false, true)) {
                late.accept(RpcError.TIMEOUT_WAIT_APPLIED_INDEX.exception());
              }
            });
    waits.await(
        raft.view().committed(),
        () -> {
          if (over.compareAndSet(false, true)) {
            timer.cancel();
            applied.run();
          }
        });
  }
}
