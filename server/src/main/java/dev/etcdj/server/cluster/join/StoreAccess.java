package dev.etcdj.server.cluster.join;

import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.membership.Membership;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides who may use [StoreRoute], and records each copy. Thread-safe.
///
/// Only a peer certificate authenticates a caller, because the peer port publishes all IDs, and NAT
/// or a proxy changes the source address. But a member runs no Raft stream while it fetches. So
/// while all members are connected, a caller that wants a copy is none of them.
public record StoreAccess(Membership membership, Connections connections, Audit audit) {
  private static final Logger LOG = LoggerFactory.getLogger(StoreAccess.class);

  /// Writes a line of the audit log. Must not block.
  @FunctionalInterface
  public interface Audit {
    /// @param bytes the size of the copy; empty if the request was denied
    void peerRequest(String address, String path, OptionalLong bytes);
  }

  /// Checks the cluster's ID, which every request has.
  boolean admits(SocketAddress caller, long clusterId) {
    if (clusterId == membership.clusterId()) {
      return true;
    }
    denied(caller);
    return false;
  }

  void denied(SocketAddress caller) {
    audit.peerRequest(text(caller), StoreRoute.PATH, OptionalLong.empty());
  }

  boolean isAnyPeerDisconnected() {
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
