package dev.etcdj.core.statemachine.space;

/// Raises NOSPACE for this member.
@FunctionalInterface
public interface NoSpaceAlarm {
  /// Proposes the alarm (KV-122), then runs `then`, whatever came of it. Must not block.
  void raise(Runnable then);
}
