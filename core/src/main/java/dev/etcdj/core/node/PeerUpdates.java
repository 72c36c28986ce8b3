package dev.etcdj.core.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.membership.PeerDirectory;
import java.util.List;
import java.util.function.Supplier;

/// Forwards membership changes to the transport, once the [CoreNode] has started.
///
/// [#open] gives the current members to the transport. On a member that has just joined, the apply
/// loop may apply membership changes at the same time. The methods are synchronized so that such a
/// change is not lost, and is not overwritten with older URLs by [#open]. No thread blocks while it
/// holds the lock.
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
    Membership current = membership.get();
    current.members().forEach(member -> memberAddedOrUpdated(member.id(), member.peerUrls()));
    if (current.isRemoved(current.self())) {
      listener.removed();
    }
  }

  @Override
  public synchronized void memberAddedOrUpdated(long id, List<String> peerUrls) {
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
