package dev.etcdj.server.member;

import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.server.cluster.corruption.AutoRefetch;
import dev.etcdj.server.cluster.corruption.CorruptAlarm;
import dev.etcdj.server.cluster.corruption.CorruptionMonitor;
import dev.etcdj.server.cluster.corruption.InitialCheck;
import dev.etcdj.server.cluster.corruption.PeerHashes;
import dev.etcdj.server.cluster.corruption.ReplicaAlarm;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.transport.peer.HttpPeerCalls;
import dev.etcdj.server.transport.peer.PeerClient;
import java.util.Optional;

/// Wires the checks that compare this member's store and log with those of the other members.
record CorruptionChecks(MemberContext context, MemberCore core, PeerClient client) {
  /// Compares the store with the others' if the settings ask for it, and schedules the leader's
  /// periodic comparisons. Call it before any agent runs.
  ///
  /// @throws StartException if the store differs from another member's (MAINT-61)
  void start() throws StartException {
    ServerConfig config = context.config();
    StateMachine machine = core.machine();
    PeerHashes peers =
        new PeerHashes(machine.membership(), client, config.timing().requestTimeoutNanos());
    if (config.corruption().atStart() && machine.applier().appliedIndex() > 0) {
      String wrong = InitialCheck.run(machine.membership().self(), machine.state().kv(), peers);
      if (wrong != null) {
        throw new StartException(wrong);
      }
    }
    new CorruptionMonitor(
            core.raft(),
            new ReplicaAlarm(
                new MemberCalls(machine.membership(), new HttpPeerCalls(client)),
                new CorruptAlarm(machine.proposer())),
            machine.reads(),
            machine.state()::kv,
            peers,
            check -> Thread.ofPlatform().daemon().name("corruption-check").start(check))
        .start(config.corruption(), machine.timers());
  }

  /// Refuses to start a member whose data was rolled back. It needs the peer port, and must finish
  /// before any agent runs.
  ///
  /// @throws StartException if a running member knows of entries that this one has lost
  void requireNoRollback() throws StartException {
    Optional<LostEntries> lost = core.findLostEntries().join();
    if (lost.isPresent()) {
      throw new StartException(lost.get().getMessage() + "; " + MemberLog.REPAIR_MEMBER);
    }
  }

  /// Lets the member act on its own CORRUPT alarm, if the settings ask for it.
  ///
  /// @param refetched whether this start has fetched the store again
  void startAutoRefetch(boolean refetched) {
    if (context.config().corruption().autoRefetch()) {
      StateMachine machine = core.machine();
      new AutoRefetch(
              core.raft(),
              machine.membership(),
              machine.state().alarms(),
              machine.proposer(),
              core.health(),
              refetched,
              context.lifecycle()::fail)
          .start(machine.timers());
    }
  }
}
