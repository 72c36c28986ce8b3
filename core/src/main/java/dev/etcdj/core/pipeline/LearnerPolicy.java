package dev.etcdj.core.pipeline;

/// Whether a learner serves an RPC (CLUS-80). A learner that runs with `--replica` ignores this
/// policy and serves all RPCs.
public enum LearnerPolicy {
  /// A learner serves the call as a voter does.
  SERVED,
  /// A learner serves the call unless it is a linearizable read.
  SERIALIZABLE_ONLY,
  /// A learner refuses the call.
  REFUSED
}
