package dev.etcdj.core.membership;

import java.util.List;

/// Describes one member of the cluster, as recorded in the replicated state. A member that has not
/// started yet has an empty name and no client URLs (CLUS-52).
public record Member(
    long id, String name, List<String> peerUrls, List<String> clientUrls, boolean learner) {
  public Member {
    peerUrls = List.copyOf(peerUrls);
    clientUrls = List.copyOf(clientUrls);
  }

  /// Whether the member has published its name and client URLs.
  public boolean started() {
    return !name.isEmpty();
  }
}
