package dev.etcdj.server.member;

import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.server.admission.PeerResponses;
import dev.etcdj.server.api.promotion.PromotionRoute;
import dev.etcdj.server.cluster.corruption.PeerHashes;
import dev.etcdj.server.cluster.join.StoreRoute;
import dev.etcdj.server.cluster.version.DowngradeRoute;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.peer.HttpPeerTransport;
import dev.etcdj.server.transport.peer.PeerServer;

/// Builds the server of the peer port, with the routes of the core and of the other rooms.
final class PeerRoutes {
  private PeerRoutes() {}

  static PeerServer newServer(
      EventLoops loops,
      ConnectionLimit limit,
      NodeWiring parts,
      ClientServices services,
      RequestObservers observers,
      long requestTimeoutNanos) {
    MemberCore core = parts.core;
    HttpPeerTransport transport = parts.transport;
    StateMachine machine = core.machine();
    Membership membership = machine.membership();
    PeerServer server =
        new PeerServer(
            loops,
            limit,
            transport,
            membership,
            services.versions,
            core.health()::possibleReplicas);
    PeerResponses memory = new PeerResponses(core.admission());
    core.addPeerRoutes(
        (path, handler) -> server.answer(path, handler, memory::reserve, requestTimeoutNanos));
    new PromotionRoute(services.all, membership).addTo(server);
    PeerHashes.serve(server, membership, machine.state()::kv);
    new StoreRoute(
            core.raft(),
            machine.proposer(),
            machine.state(),
            parts.snapshots.taker(),
            parts.snapshots.folder(),
            transport.client(),
            observers::peerRequest)
        .addTo(server);
    DowngradeRoute.serve(server, membership, machine.reads(), machine.state().downgrade());
    return server;
  }
}
