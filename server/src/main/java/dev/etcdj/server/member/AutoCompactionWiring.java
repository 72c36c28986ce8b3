package dev.etcdj.server.member;

import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.cluster.compactor.AutoCompactor;
import dev.etcdj.server.member.assembly.MemberCore;

/// Wires the compactor with which the leader applies `--auto-compaction-retention`.
final class AutoCompactionWiring {
  private AutoCompactionWiring() {}

  static void start(MemberContext context, MemberCore core) {
    StateMachine machine = core.machine();
    new AutoCompactor(
            context.nanoClock(),
            machine.state()::revision,
            () -> core.raft().view().isLeader(),
            AutoCompactor.Compaction.by(machine.proposer()))
        .start(context.config().compaction().auto(), machine.timers());
  }
}
