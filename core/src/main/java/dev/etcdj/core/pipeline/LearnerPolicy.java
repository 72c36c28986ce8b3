package dev.etcdj.core.pipeline;

/// What a learner serves (CLUS-80). A replica serves everything.
public enum LearnerPolicy {
  /// It serves the call like everybody else.
  SERVED,
  /// It serves the call unless the answer has to be linearizable.
  SERIALIZABLE_ONLY,
  /// It does not.
  REFUSED
}
