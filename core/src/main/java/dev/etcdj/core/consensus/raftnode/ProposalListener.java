package dev.etcdj.core.consensus.raftnode;

/// Learns what raft does with a proposal. On the raft loop; must be quick.
@FunctionalInterface
public interface ProposalListener {
  /// Raft has refused it: nothing comes of it.
  void dropped();

  /// Raft is about to be given it. Only the leader of this term can append it, and only in this
  /// term.
  ///
  /// @return false when it is not wanted any more; then it is not proposed
  default boolean mayProposeIn(long term) {
    return true;
  }
}
