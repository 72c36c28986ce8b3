package dev.etcdj.client.cluster;

import java.util.List;

/// The earlier name of [ClusterMember]. Responses hold the latter; [#of] converts one.
///
/// @param id unsigned
/// @param name empty until it has started
/// @param clientUrls empty until it has started
/// @deprecated use [ClusterMember]
@Deprecated
public record Member(
    long id, String name, List<String> peerUrls, List<String> clientUrls, boolean isLearner) {
  /// The same member under the earlier name.
  public static Member of(ClusterMember member) {
    return new Member(
        member.id(), member.name(), member.peerUrls(), member.clientUrls(), member.isLearner());
  }

  /// Whether it has ever started.
  public boolean started() {
    return !name.isEmpty();
  }
}
