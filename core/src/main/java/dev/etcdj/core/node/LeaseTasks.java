package dev.etcdj.core.node;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.lease.CheckpointCleaner;
import dev.etcdj.core.lease.LeadershipCheck;
import dev.etcdj.core.lease.LeaseCheckpointer;
import dev.etcdj.core.lease.LeaseExpirer;
import dev.etcdj.core.lease.LeaseRenewals;
import dev.etcdj.core.lease.LeaseRoutes;
import dev.etcdj.core.lease.LeaseTimeTransfer;
import dev.etcdj.core.lease.LocalLeader;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/// Creates the parts of a [CoreNode] that renew, expire and checkpoint leases, and the part that
/// sends the leases' remaining TTLs to the next leader during a leader transfer.
final class LeaseTasks {
  final LeaseRenewals renewals;
  final LeaseTimeTransfer timeTransfer;
  final LeaseExpirer expirer;
  private final LocalLeader leader;
  private final LeaseCheckpointer checkpointer;
  private final CheckpointCleaner cleaner;

  LeaseTasks(
      NodeConfig config,
      RaftLoop raft,
      StateMachine machine,
      PeerCalls calls,
      PeerHealth peers,
      LongSupplier clock) {
    long electionNanos = config.timing().electionNanos();
    LeadershipCheck leadership = new LeadershipCheck(raft, machine.reads());
    this.leader =
        new LocalLeader(
            machine.lessor(),
            leadership,
            machine.committedWait(),
            config.requests().fastKeepAlive());
    this.renewals =
        new LeaseRenewals(
            new LeaseRenewals.Limits(config.timing().requestTimeoutNanos(), electionNanos),
            leader,
            raft,
            machine.membership(),
            calls,
            machine.timers());
    this.timeTransfer =
        new LeaseTimeTransfer(
            machine.lessor(), machine.membership(), calls, machine.timers(), electionNanos);
    this.expirer =
        new LeaseExpirer(
            machine.lessor(),
            leadership,
            machine.proposer(),
            () -> machine.state().auth().current().memberPrincipal(),
            config.timing().requestTimeoutNanos());
    this.checkpointer =
        new LeaseCheckpointer(
            machine.lessor(), leadership, machine.proposer(), peers::allAcceptCheckpoints);
    this.cleaner =
        new CheckpointCleaner(
            machine.state().leases(), raft, machine.reads(), machine.proposer(), peers::isEtcd);
  }

  void start(Timers timers) {
    expirer.start(timers);
    checkpointer.start(timers);
    cleaner.start(timers);
  }

  /// Notifies the lease tasks that the Raft state, such as the leader or the term, has changed.
  /// Runs on the Raft loop.
  void viewChanged(RaftView before, RaftView now) {
    timeTransfer.leadershipChanged(now);
    if (now.leader() != before.leader()) {
      renewals.leaderChanged();
    }
  }

  void addPeerRoutes(BiConsumer<String, PeerCalls.Handler> routes) {
    new LeaseRoutes(leader).addTo(routes);
    routes.accept(LeaseTimeTransfer.PATH, timeTransfer::serve);
  }
}
