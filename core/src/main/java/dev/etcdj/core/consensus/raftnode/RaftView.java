package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.raft.Role;

/// An immutable copy of this member's Raft state, which the Raft loop publishes for other threads.
///
/// @param self this member's ID
/// @param leader the leader's ID, or 0 if no leader is known
/// @param committed the highest log index that is known to be committed
/// @param leaderChanges how often this member has learned of a different leader, or of the same
///     leader after a period without a leader (RAFT-133)
public record RaftView(
    long self, long leader, Role role, long term, long committed, long leaderChanges) {
  /// Returns whether this member considers itself the leader.
  public boolean isLeader() {
    return leader == self;
  }

  /// Returns whether a leader is known.
  public boolean hasLeader() {
    return leader != 0;
  }
}
