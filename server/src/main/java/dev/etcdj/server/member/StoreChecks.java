package dev.etcdj.server.member;

import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.server.cluster.corruption.AutoRefetch;
import dev.etcdj.server.cluster.corruption.CorruptAlarm;
import dev.etcdj.server.cluster.corruption.CorruptionMonitor;
import dev.etcdj.server.cluster.corruption.InitialCheck;
import dev.etcdj.server.cluster.corruption.PeerHashes;
import dev.etcdj.server.cluster.corruption.ReplicaAlarm;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.consensus.peer.HttpPeerCalls;
import dev.etcdj.server.consensus.peer.PeerClient;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.StartException;
import java.util.Optional;
import java.util.function.Consumer;

/// Puts the comparisons of the members' stores together. No logic of its own.
final class StoreChecks {
  private StoreChecks() {}

  /// Compares what a member that starts has stored, if it has anything, and has the leader compare
  /// from then on, as the settings want it. Before anything drives the core.
  ///
  /// @throws StartException when the store differs from another member's (MAINT-61)
  static void begin(ServerConfig config, RaftHandle raft, StateMachine machine, PeerClient client)
      throws StartException {
    PeerHashes peers =
        new PeerHashes(machine.membership(), client, config.timing().requestTimeoutNanos());
    if (config.corruption().atStart() && machine.applier().appliedIndex() > 0) {
      String wrong = InitialCheck.run(machine.membership().self(), machine.state().kv(), peers);
      if (wrong != null) {
        throw new StartException(wrong);
      }
    }
    new CorruptionMonitor(
            raft,
            new ReplicaAlarm(
                new MemberCalls(machine.membership(), new HttpPeerCalls(client)),
                new CorruptAlarm(machine.proposer())),
            machine.reads(),
            machine.state()::kv,
            peers,
            check -> Thread.ofPlatform().daemon().name("corruption-check").start(check))
        .start(config.corruption(), machine.timers());
  }

  /// Refuses to start a member whose data was rolled back.
  ///
  /// @param lost what the other members have reported
  /// @throws StartException when a running member knows of entries that this one has lost
  static void requireNoRollback(Optional<LostEntries> lost) throws StartException {
    if (lost.isPresent()) {
      throw new StartException(lost.get().getMessage() + "; " + MemberLog.REPAIR_MEMBER);
    }
  }

  /// Has the member act on its own alarm, see [AutoRefetch].
  static void autoRefetch(
      RaftHandle raft,
      StateMachine machine,
      Connections connections,
      boolean refetched,
      Consumer<Throwable> end) {
    new AutoRefetch(
            raft,
            machine.membership(),
            machine.state().alarms(),
            machine.proposer(),
            connections,
            refetched,
            end)
        .start(machine.timers());
  }
}
