package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.SoftState;

/// Starts the election of a new cluster before the election timeout.
///
/// The request comes again every few milliseconds until there is a leader. Peers with a slow disk
/// respond late and every campaign is a log line, so repeats back off exponentially.
@OwnedBy("raft-loop")
final class EarlyCampaign {
  private final RawNode node;

  /// The requests that could have started a campaign, from the first that did.
  private long requests;

  EarlyCampaign(RawNode node) {
    this.node = node;
  }

  /// @param durable whether everything that must be on this member's disk is there
  void request(boolean durable) {
    SoftState state = node.status().softState();
    // A candidate that starts again loses its votes, and a pre-candidate's own waits for the disk.
    boolean underWay =
        state.role() == Role.CANDIDATE || (state.role() == Role.PRE_CANDIDATE && !durable);
    if (underWay || state.leader() != 0) {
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
