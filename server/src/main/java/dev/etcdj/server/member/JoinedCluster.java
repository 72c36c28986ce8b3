package dev.etcdj.server.member;

import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.membership.Member;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import java.util.List;

/// Remembers the members that a joining member is told of. Its store names none until it has
/// received the log, and if they cannot dial it, the log arrives only on streams that it opens.
/// Owned by the starting thread.
final class JoinedCluster {
  private List<Member> members = List.of();

  StorageOpener around(StorageOpener storage) {
    return (config, options, logBytes, peers) ->
        storage.open(config, options, logBytes, new Recording(peers));
  }

  /// Call it before the first entry is applied, which may remove one of the members.
  void connect(PeerTransport transport) {
    members.forEach(member -> transport.addPeer(member.id(), member.peerUrls()));
  }

  private final class Recording implements MemberStorage.Joining {
    private final MemberStorage.Joining peers;

    Recording(MemberStorage.Joining peers) {
      this.peers = peers;
    }

    @Override
    public InitialCluster join(ServerConfig config) throws StartException {
      InitialCluster cluster = peers.join(config);
      members = cluster.members();
      return cluster;
    }

    @Override
    public InitialCluster listed(ServerConfig settings) throws StartException {
      return peers.listed(settings);
    }

    @Override
    public void requireNew(InitialCluster cluster) throws StartException {
      peers.requireNew(cluster);
    }

    @Override
    public RunningCluster running() {
      return peers.running();
    }

    @Override
    public MemberStorage.Revisions revisions() {
      return peers.revisions();
    }
  }
}
