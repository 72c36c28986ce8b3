package dev.etcdj.core.membership;

import java.util.List;

/// Is notified when a member is added or removed, or its peer URLs change. The methods run on the
/// apply loop.
public interface PeerDirectory {
  /// For a replay of the log that contacts no member.
  PeerDirectory NONE =
      new PeerDirectory() {
        @Override
        public void memberAddedOrUpdated(long id, List<String> peerUrls) {}

        @Override
        public void memberRemoved(long id) {}
      };

  /// Called when the member `id` was added, or its peer URLs changed.
  void memberAddedOrUpdated(long id, List<String> peerUrls);

  /// Called when the member `id` was permanently removed. `id` may be the ID of this member.
  void memberRemoved(long id);
}
