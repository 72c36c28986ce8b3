package dev.etcdj.client.cluster;

import java.util.List;

/// A member of the cluster.
///
/// @param id an unsigned 64-bit number
/// @param name empty until the member has started
/// @param clientUrls empty until the member has started
/// Source: etcdserverpb.Member.
public record ClusterMember(
    long id, String name, List<String> peerUrls, List<String> clientUrls, boolean isLearner) {
  static ClusterMember of(dev.etcdj.proto.etcdserverpb.Member wire) {
    return new ClusterMember(
        wire.getID(),
        wire.getName(),
        List.copyOf(wire.getPeerURLsList()),
        List.copyOf(wire.getClientURLsList()),
        wire.getIsLearner());
  }

  /// Returns whether the member has ever started.
  public boolean started() {
    return !name.isEmpty();
  }
}
