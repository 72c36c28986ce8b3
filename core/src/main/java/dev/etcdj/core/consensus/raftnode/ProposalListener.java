package dev.etcdj.core.consensus.raftnode;

/// A listener that is called before Raft receives a proposal, and when the proposal is dropped. Its
/// methods run on the Raft loop and must be fast.
@FunctionalInterface
public interface ProposalListener {
  /// Signals that Raft has dropped the proposal, so it will never be applied.
  void dropped();

  /// Whether nobody waits for the proposal any more, so that its queue may discard it.
  default boolean hasEnded() {
    return false;
  }

  /// Decides whether the proposal is still wanted. The Raft loop calls this just before it passes
  /// the proposal to Raft.
  ///
  /// @param term the current term; the proposal is appended to the log in this term or never
  /// @return false to withdraw the proposal
  default boolean mayProposeIn(long term) {
    return true;
  }
}
