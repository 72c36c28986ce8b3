package dev.etcdj.server.cluster.join;

import dev.etcdj.server.consensus.propose.Connections;
import dev.etcdj.server.membership.Membership;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides who may use [StoreRoute], and records each copy. As with Raft messages, the cluster's
/// ID identifies a member, and only a peer certificate authenticates it. Thread-safe.
public record StoreAccess(Membership membership, Connections connections, Audit audit) {
  private static final Logger LOG = LoggerFactory.getLogger(StoreAccess.class);

  /// Writes a line of the audit log. Must not block.
  @FunctionalInterface
  public interface Audit {
    /// @param bytes the size of the copy; empty if the request was denied
    void peerRequest(String address, String path, OptionalLong bytes);
  }

  /// Up to release 0.3, a member that has lost its WAL sends 0 for the cluster. It runs no Raft
  /// stream while it fetches, so it can be the caller only while a member is disconnected.
  boolean admits(SocketAddress caller, long clusterId) {
    if (clusterId == membership.clusterId() || (clusterId == 0 && isAnyPeerDisconnected())) {
      return true;
    }
    audit.peerRequest(text(caller), StoreRoute.PATH, OptionalLong.empty());
    return false;
  }

  private boolean isAnyPeerDisconnected() {
    return membership.members().stream()
        .anyMatch(
            peer -> peer.id() != membership.self() && connections.activeSince(peer.id()) == 0);
  }

  void copied(SocketAddress caller, long bytes) {
    LOG.atWarn()
        .addKeyValue("remote-addr", text(caller))
        .addKeyValue("bytes", bytes)
        .log("sending a copy of the store to a peer");
    audit.peerRequest(text(caller), StoreRoute.PATH, OptionalLong.of(bytes));
  }

  private static String text(SocketAddress caller) {
    return caller instanceof InetSocketAddress tcp ? NetUtil.toSocketAddressString(tcp) : "@";
  }
}
