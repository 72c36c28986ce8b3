package dev.etcdj.server.member;

import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.server.cluster.corruption.AutoRefetch;
import dev.etcdj.server.cluster.corruption.CorruptionMonitor;
import dev.etcdj.server.cluster.corruption.InitialCheck;
import dev.etcdj.server.cluster.corruption.PeerHashes;
import dev.etcdj.server.cluster.peer.PeerClient;
import dev.etcdj.server.cluster.propose.Connections;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.replica.Replica;
import java.util.Optional;
import java.util.function.Consumer;

/// Puts the comparisons of the members' stores together. No logic of its own.
final class StoreChecks {
  private StoreChecks() {}

  /// Compares what a member that starts has stored, if it has anything, and has the leader compare
  /// from then on, as the settings want it. Before anything drives the replica.
  ///
  /// @throws StartException when the store differs from another member's (MAINT-61)
  static void begin(ServerConfig config, Replica replica, PeerClient client) throws StartException {
    PeerHashes peers =
        new PeerHashes(replica.membership(), client, config.timing().requestTimeoutNanos());
    if (config.corruption().atStart() && replica.applier().appliedIndex() > 0) {
      String wrong = InitialCheck.run(replica.membership().self(), replica.state().kv(), peers);
      if (wrong != null) {
        throw new StartException(wrong);
      }
    }
    new CorruptionMonitor(
            replica.raft(),
            replica.proposer(),
            replica.reads(),
            replica.state()::kv,
            peers,
            check -> Thread.ofPlatform().daemon().name("corruption-check").start(check))
        .start(config.corruption(), replica.timers());
  }

  /// Once the peer port listens, and before anything drives the replica.
  ///
  /// @throws StartException when a running member knows of entries that this one has lost
  static void requireNoRollback(Replica replica) throws StartException {
    Optional<LostEntries> lost = replica.rollbacks().ask().join();
    if (lost.isPresent()) {
      throw new StartException(lost.get().getMessage() + "; " + MemberLog.REPAIR_MEMBER);
    }
  }

  /// Has the member act on its own alarm, see [AutoRefetch].
  static void autoRefetch(
      Replica replica, Connections connections, boolean refetched, Consumer<Throwable> end) {
    new AutoRefetch(
            replica.raft(),
            replica.membership(),
            replica.state().alarms(),
            replica.proposer(),
            connections,
            refetched,
            end)
        .start(replica.timers());
  }
}
