package dev.etcdj.server.member;

import dev.etcdj.server.api.service.Pipeline;
import dev.etcdj.server.cluster.corruption.EffectCheck;
import dev.etcdj.server.cluster.corruption.PeerHashes;
import dev.etcdj.server.cluster.corruption.RollbackCheck;
import dev.etcdj.server.cluster.lease.LeaseRoutes;
import dev.etcdj.server.cluster.peer.PeerServer;
import dev.etcdj.server.cluster.version.DowngradeRoute;
import dev.etcdj.server.member.replica.ClusterWatchBacklog;
import dev.etcdj.server.member.replica.LeaderPriority;
import dev.etcdj.server.member.replica.Replica;
import java.nio.file.Path;

/// What a member answers to others besides raft's messages.
final class PeerRoutes {
  private PeerRoutes() {}

  /// @param copies folder for what is sent
  static void serve(PeerServer server, Replica replica, Pipeline pipeline, Path copies) {
    LeaseRoutes.serve(server, replica.renewals());
    new PromotionRoute(pipeline, replica.membership()).addTo(server);
    PeerHashes.serve(server, replica.membership(), replica.state()::kv);
    server.answer(EffectCheck.PATH, replica.effects()::serve);
    server.answer(RollbackCheck.PATH, replica.rollbacks()::serve);
    server.answer(LeaderPriority.PATH, replica.leaderPriority()::serve);
    server.answer(ClusterWatchBacklog.PATH, replica.watchBacklog()::serve);
    server.answer(StoreRoute.PATH, new StoreRoute(replica, copies)::serve);
    DowngradeRoute.serve(
        server, replica.membership(), replica.reads(), replica.state().downgrade());
  }
}
