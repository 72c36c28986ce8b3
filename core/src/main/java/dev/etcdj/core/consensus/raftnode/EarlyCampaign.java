package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.SoftState;

/// Starts the election of a new cluster before the election timeout.
///
/// The caller repeats its request every few milliseconds until there is a leader. Campaigns back
/// off exponentially, because peers with a slow disk respond late and every campaign is logged.
@OwnedBy("raft-loop")
final class EarlyCampaign {
  private final RawNode node;

  /// The number of requests that could have started a campaign, counted from the first campaign.
  private long requests;

  EarlyCampaign(RawNode node) {
    this.node = node;
  }

  /// @param durable whether all of this member's writes that need an fsync are durable
  void request(boolean durable) {
    SoftState state = node.status().softState();
    // A candidate that campaigns again loses its votes. A pre-candidate's own vote waits for the
    // WAL.
    boolean inProgress =
        state.role() == Role.CANDIDATE || (state.role() == Role.PRE_CANDIDATE && !durable);
    if (inProgress || state.leader() != 0) {
      return;
    }
    if (requests == 0) {
      var _ = node.campaign();
      requests = node.status().softState().role() == Role.FOLLOWER ? 0 : 1;
    } else if (Long.bitCount(++requests) == 1) {
      var _ = node.campaign();
    }
  }
}
