package dev.etcdj.server.member;

import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.api.promotion.PromotionRoute;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.cluster.corruption.PeerHashes;
import dev.etcdj.server.cluster.join.StoreAccess;
import dev.etcdj.server.cluster.join.StoreRoute;
import dev.etcdj.server.cluster.version.DowngradeRoute;
import dev.etcdj.server.consensus.peer.PeerServer;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import java.nio.file.Path;
import java.security.SecureRandom;

/// Adds the routes of the peer port that carry no Raft messages and that the core does not
/// serve.
final class PeerRoutes {
  private PeerRoutes() {}

  /// @param copies holds the copies of the store that other members fetch
  static void serve(
      PeerServer server,
      RaftHandle raft,
      StateMachine machine,
      SnapshotTaker snapshots,
      Services services,
      Path copies,
      StoreAccess access) {
    new PromotionRoute(services, machine.membership()).addTo(server);
    PeerHashes.serve(server, machine.membership(), machine.state()::kv);
    StoreRoute store =
        new StoreRoute(
            raft,
            machine.proposer(),
            machine.state(),
            snapshots,
            new SecureRandom()::nextLong,
            machine.timers(),
            copies);
    store.addTo(server, access);
    DowngradeRoute.serve(
        server, machine.membership(), machine.reads(), machine.state().downgrade());
  }
}
