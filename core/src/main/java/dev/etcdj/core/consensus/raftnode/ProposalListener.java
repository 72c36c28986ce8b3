package dev.etcdj.core.consensus.raftnode;

/// Is notified of what Raft does with a proposal. Its methods run on the Raft loop and must be
/// fast.
@FunctionalInterface
public interface ProposalListener {
  /// Signals that Raft has dropped the proposal, so it will never be applied.
  void dropped();

  /// Is called just before Raft receives the proposal. Only the leader of `term` can append the
  /// proposal, and only in that term.
  ///
  /// @return false to withdraw the proposal
  default boolean mayProposeIn(long term) {
    return true;
  }
}
