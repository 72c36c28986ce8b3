package dev.etcdj.core.statemachine.space;

/// Raises NOSPACE for this member.
@FunctionalInterface
public interface NoSpaceAlarm {
  /// Proposes the alarm (KV-122), and runs `callback` when the proposal has succeeded or failed.
  /// Must not block.
  void raise(Runnable callback);
}
