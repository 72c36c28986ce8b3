package dev.etcdj.server.member.core;

import dev.etcdj.raft.ReadState;
import dev.etcdj.raft.trace.TraceSink;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.consensus.raftnode.LeaderNews;
import dev.etcdj.server.consensus.raftnode.RaftEvents;
import dev.etcdj.server.consensus.raftnode.RaftView;
import dev.etcdj.server.consensus.raftnode.TransferReason;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Passes the raft loop's events to the parts of a core, and logs and counts leadership
/// transfers. The parts are built after the raft loop, so they come from suppliers.
final class CoreRaftEvents implements RaftEvents {
  private final TraceSink trace;
  private final Supplier<StateMachine> machine;
  private final Supplier<LeaseTasks> leases;
  private final Supplier<MemberHealth> health;
  private final Map<TransferReason.Kind, Long> transfers = new ConcurrentHashMap<>();

  CoreRaftEvents(
      TraceSink trace,
      Supplier<StateMachine> machine,
      Supplier<LeaseTasks> leases,
      Supplier<MemberHealth> health) {
    this.trace = trace;
    this.machine = machine;
    this.leases = leases;
    this.health = health;
  }

  @Override
  public void changed(RaftView before, RaftView now) {
    LeaderNews.of(before, now).ifPresent(line -> trace.event(now.self(), now.term(), line));
    machine.get().changed(before, now);
    leases.get().viewChanged(before, now);
  }

  @Override
  public CompletableFuture<Void> steppedDownFor(long successor) {
    return leases.get().handOver.send(successor);
  }

  @Override
  public boolean canServe(long id) {
    return health.get().canServe(id);
  }

  @Override
  public boolean isPreferred(long id, long match) {
    return health.get().isPreferred(id, match);
  }

  @Override
  public void askedToLead(long term) {
    machine.get().lessor().expectTimesOf(term);
  }

  @Override
  public void handedOver(RaftView now, TransferReason reason) {
    transfers.merge(reason.kind(), 1L, Long::sum);
    LeaderNews.handedOver(now, reason);
  }

  @Override
  public void readStates(List<ReadState> states) {
    machine.get().readStates(states);
  }

  /// How often another member took over from this one for that kind of reason. Any thread.
  long transfers(TransferReason.Kind kind) {
    return transfers.getOrDefault(kind, 0L);
  }
}
