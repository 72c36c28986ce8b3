package dev.etcdj.server.member.core;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.consensus.peer.PeerTransport;
import dev.etcdj.server.membership.Membership;
import dev.etcdj.server.membership.PeerDirectory;
import java.util.List;
import java.util.function.Supplier;

/// Passes changes of the members on, once the core has started. No holder of its lock waits: a
/// member that joins applies its first entries during [#open], and what they change must neither be
/// missed nor undone.
final class CoreDirectory implements PeerDirectory {
  private final PeerTransport peers;
  private final Supplier<Membership> membership;
  private final Supplier<MemberHealth> health;
  private final CoreListener listener;

  @GuardedBy("this")
  private boolean isOpen;

  CoreDirectory(
      PeerTransport peers,
      Supplier<Membership> membership,
      Supplier<MemberHealth> health,
      CoreListener listener) {
    this.peers = peers;
    this.membership = membership;
    this.health = health;
    this.listener = listener;
  }

  synchronized void open() {
    isOpen = true;
    Membership known = membership.get();
    known.members().forEach(member -> memberAt(member.id(), member.peerUrls()));
    if (known.isRemoved(known.self())) {
      listener.removed();
    }
  }

  @Override
  public synchronized void memberAt(long id, List<String> peerUrls) {
    if (isOpen) {
      peers.addPeer(id, peerUrls);
      health.get().memberChanged(id);
    }
  }

  @Override
  public synchronized void memberRemoved(long id) {
    if (isOpen && id == membership.get().self()) {
      listener.removed();
    } else if (isOpen) {
      peers.removePeer(id);
    }
  }
}
