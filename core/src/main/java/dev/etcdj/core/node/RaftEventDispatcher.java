package dev.etcdj.core.node;

import dev.etcdj.core.consensus.raftnode.LeadershipLogger;
import dev.etcdj.core.consensus.raftnode.RaftEvents;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.raft.ReadState;
import dev.etcdj.raft.trace.TraceSink;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Dispatches the Raft loop's events to the state machine and the lease tasks, and logs and counts
/// leader transfers. The state machine and the lease tasks are created after this dispatcher, so
/// the constructor takes suppliers for them.
final class RaftEventDispatcher implements RaftEvents {
  private final TraceSink trace;
  private final Supplier<StateMachine> machine;
  private final Supplier<LeaseTasks> leases;
  private final PeerHealth health;
  private final Map<TransferReason.Kind, Long> transfers = new ConcurrentHashMap<>();

  /// The term in which this member last campaigned because of a `TimeoutNow`, or 0.
  private volatile long transferTerm;

  RaftEventDispatcher(
      TraceSink trace,
      Supplier<StateMachine> machine,
      Supplier<LeaseTasks> leases,
      PeerHealth health) {
    this.trace = trace;
    this.machine = machine;
    this.leases = leases;
    this.health = health;
  }

  @Override
  public void changed(RaftView before, RaftView now) {
    LeadershipLogger.describeChange(before, now)
        .ifPresent(line -> trace.event(now.self(), now.term(), line));
    machine.get().changed(before, now);
    leases.get().viewChanged(before, now);
  }

  @Override
  public CompletableFuture<Void> steppedDownFor(long successor) {
    return leases.get().timeTransfer.send(successor);
  }

  @Override
  public boolean canServe(long id) {
    return health.canServe(id);
  }

  @Override
  public boolean isPreferred(long id, long match) {
    return health.isPreferred(id, match);
  }

  @Override
  public void timeoutNowReceived(long term) {
    transferTerm = term + 1;
    machine.get().lessor().expectRemainingTimes(term);
  }

  @Override
  public void leadershipTransferred(RaftView now, TransferReason reason) {
    transfers.merge(reason.kind(), 1L, Long::sum);
    LeadershipLogger.leadershipTransferred(now, reason);
  }

  @Override
  public void readStates(List<ReadState> states) {
    machine.get().readStates(states);
  }

  /// Returns how many times this member has transferred its leadership for a reason of the given
  /// kind. Thread-safe.
  long transfers(TransferReason.Kind kind) {
    return transfers.getOrDefault(kind, 0L);
  }

  /// See [CoreNode#leadsByTransfer].
  boolean leadsByTransfer(RaftView view) {
    return view.isLeader() && view.term() == transferTerm;
  }
}
