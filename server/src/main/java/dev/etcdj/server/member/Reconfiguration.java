package dev.etcdj.server.member;

import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.cluster.reconfig.PromotionForwarder;
import dev.etcdj.server.cluster.reconfig.QuorumGuard;
import dev.etcdj.server.cluster.reconfig.Succession;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.consensus.peer.HttpPeerTransport;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/// Puts together what changes the members at run time. No logic of its own.
final class Reconfiguration {
  private Reconfiguration() {}

  static MemberChanges of(
      ServerConfig config,
      RaftHandle raft,
      StateMachine machine,
      HttpPeerTransport transport,
      MemberHealth health,
      MemberMetrics metrics,
      LongSupplier nanoClock) {
    return new MemberChanges(
        new QuorumGuard(config.cluster().strictChanges(), machine.membership(), health, nanoClock),
        new Succession(
            raft,
            machine.membership(),
            health::isPreferred,
            machine.timers(),
            machine.applier()::appliedTerm,
            2 * config.timing().electionNanos(),
            nanoClock),
        machine.proposer(),
        machine.committedWait(),
        new PromotionForwarder(
            PromotionForwarder.Post.by(transport.client()),
            raft,
            machine.membership(),
            machine.timers(),
            config.timing().requestTimeoutNanos(),
            nanoClock),
        metrics::promoted,
        InstantSource.system(),
        config.cluster().maxLearners());
  }
}
