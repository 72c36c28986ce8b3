package dev.etcdj.server.member;

import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.cluster.reconfig.PromotionForwarder;
import dev.etcdj.server.cluster.reconfig.QuorumGuard;
import dev.etcdj.server.cluster.reconfig.Succession;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.transport.peer.HttpPeerTransport;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/// Builds the parts that add, remove, update and promote members.
final class Reconfiguration {
  private Reconfiguration() {}

  static MemberChanges of(
      MemberContext context, MemberCore core, HttpPeerTransport transport, MemberMetrics metrics) {
    ServerConfig config = context.config();
    LongSupplier nanoClock = context.nanoClock();
    RaftHandle raft = core.raft();
    StateMachine machine = core.machine();
    MemberHealth health = core.health();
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
