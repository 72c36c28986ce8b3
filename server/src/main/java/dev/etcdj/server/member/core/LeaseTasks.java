package dev.etcdj.server.member.core;

import dev.etcdj.server.cluster.health.PeerStates;
import dev.etcdj.server.cluster.lease.LeadershipCheck;
import dev.etcdj.server.cluster.lease.LeaseCheckpointer;
import dev.etcdj.server.cluster.lease.LeaseExpirer;
import dev.etcdj.server.cluster.lease.LeaseHandOver;
import dev.etcdj.server.cluster.lease.LeaseRenewals;
import dev.etcdj.server.cluster.lease.LeaseRoutes;
import dev.etcdj.server.cluster.lease.LocalLeader;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.peer.PeerServer;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.consensus.raftnode.RaftLoop;
import dev.etcdj.server.consensus.raftnode.RaftView;
import dev.etcdj.server.consensus.read.CommittedWait;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/// Assembles the parts of a core that renew, expire, checkpoint and hand over leases.
final class LeaseTasks {
  final LeaseRenewals renewals;
  final LeaseHandOver handOver;
  final LeaseExpirer expirer;
  private final LocalLeader leader;
  private final LeaseCheckpointer checkpointer;

  LeaseTasks(
      ServerConfig config,
      RaftLoop raft,
      StateMachine machine,
      PeerCalls calls,
      PeerStates peers,
      LongSupplier clock) {
    long electionNanos = config.timing().electionNanos();
    LeadershipCheck leadership = new LeadershipCheck(raft, machine.reads());
    this.leader =
        new LocalLeader(
            machine.lessor(),
            leadership,
            new CommittedWait(raft, machine.appliedWaits(), machine.timers()),
            config.features().has(Feature.FAST_LEASE_KEEP_ALIVE));
    this.renewals =
        new LeaseRenewals(
            new LeaseRenewals.Limits(config.timing().requestTimeoutNanos(), electionNanos),
            leader,
            raft,
            machine.membership(),
            calls,
            machine.timers());
    this.handOver =
        new LeaseHandOver(
            machine.lessor(), machine.membership(), calls, machine.timers(), electionNanos);
    this.expirer =
        new LeaseExpirer(
            machine.lessor(),
            leadership,
            machine.proposer(),
            () -> machine.state().auth().current().member(),
            config.timing().requestTimeoutNanos());
    boolean checkpoints = config.features().has(Feature.LEASE_CHECKPOINT);
    this.checkpointer =
        new LeaseCheckpointer(
            machine.lessor(),
            leadership,
            machine.proposer(),
            () -> checkpoints && peers.allAcceptCheckpoints(),
            config.limits().maxRequestBytes());
  }

  void start(Timers timers) {
    expirer.start(timers);
    checkpointer.start(timers);
  }

  /// Raft loop.
  void viewChanged(RaftView before, RaftView now) {
    handOver.leadershipChanged(now);
    if (now.leader() != before.leader()) {
      renewals.leaderChanged();
    }
  }

  void addPeerRoutes(BiConsumer<String, PeerServer.Answering> routes) {
    new LeaseRoutes(leader).addTo(routes);
    routes.accept(LeaseHandOver.PATH, handOver::serve);
  }
}
