package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.SoftState;

/// Starts the first election of a new cluster without waiting for the election timeout.
///
/// The caller repeats [#request] every few milliseconds until there is a leader. Only the 1st, 2nd,
/// 4th, 8th (and so on) request starts a campaign. This backoff gives peers with a slow disk time
/// to respond, and avoids flooding the server's log, which records every campaign.
@OwnedBy("raft-loop")
final class EarlyCampaign {
  private final RawNode node;

  /// The number of calls of [#request] that found no leader and no campaign in progress. Counting
  /// starts with the first campaign that Raft accepts.
  private long requests;

  EarlyCampaign(RawNode node) {
    this.node = node;
  }

  /// Starts a campaign, unless a leader is known, a campaign is in progress, or the backoff skips
  /// this request.
  ///
  /// @param durable whether all of this member's WAL appends that need an fsync are durable
  void request(boolean durable) {
    SoftState state = node.status().softState();
    // Do not restart a campaign that may still succeed. A candidate would lose the votes that it
    // has received. A pre-candidate counts its own vote only when the WAL is durable.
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
