package dev.etcdj.core.statemachine.space;

/// Raises the NOSPACE alarm for this member.
@FunctionalInterface
public interface NoSpaceAlarm {
  /// Proposes the NOSPACE alarm to Raft (KV-122), and runs `callback` when the proposal has
  /// succeeded or failed. Must not block.
  void raise(Runnable callback);
}
