package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.statemachine.state.ApplyResult;

/// Receives the result of a proposal.
@FunctionalInterface
public interface ProposalCallback {
  /// Is called once: on the apply loop if the entry was applied, and otherwise on the thread that
  /// detected the failure. It must be fast and must not block.
  void done(ApplyResult result);
}
