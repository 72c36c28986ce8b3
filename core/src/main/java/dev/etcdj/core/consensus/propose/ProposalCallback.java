package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.statemachine.state.ApplyResult;

/// Receives the result of a proposal.
@FunctionalInterface
public interface ProposalCallback {
  /// Receives the result of the proposal, at most once. If the entry was applied, this method
  /// normally runs on the apply loop. If the proposal failed, it runs on the thread that detected
  /// the failure. It must be fast and must not block.
  void onProposalResult(ApplyResult result);
}
