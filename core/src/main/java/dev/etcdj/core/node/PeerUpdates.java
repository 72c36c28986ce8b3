package dev.etcdj.core.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.membership.PeerDirectory;
import java.util.List;
import java.util.function.Supplier;

/// Passes changes of the members on, once the core has started. No holder of its lock waits: a
/// member that joins applies its first entries during [#open], and what they change must neither be
/// missed nor undone.
final class PeerUpdates implements PeerDirectory {
  private final PeerTransport peers;
  private final Supplier<Membership> membership;
  private final PeerHealth health;
  private final NodeListener listener;

  @GuardedBy("this")
  private boolean isOpen;

  PeerUpdates(
      PeerTransport peers,
      Supplier<Membership> membership,
      PeerHealth health,
      NodeListener listener) {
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
      health.onMemberChanged(id);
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
