package dev.etcdj.core.membership;

import java.util.List;

/// Receives changes of the cluster's members and their peer URLs. Runs on the apply loop.
public interface PeerDirectory {
  /// A member was added, or its peer URLs changed.
  void memberAddedOrUpdated(long id, List<String> peerUrls);

  /// A member was permanently removed. It may be this member.
  void memberRemoved(long id);
}
