package dev.etcdj.core.agent;

/// One of the member's loops, such as the Raft loop. Each call of [#doWork] runs one iteration, and
/// only one thread at a time runs the loop. In a server an [AgentRunner] makes the calls; in a
/// simulation the simulator's scheduler makes them.
public interface Agent {
  /// Returns the name of the agent's thread.
  String name();

  /// Does a bounded amount of work without waiting for input.
  ///
  /// @return whether any work was done; if so, this method is called again before the thread sleeps
  boolean doWork();

  /// Like [#doWork], but is called when a thread other than the agent's own runs the agent inline.
  /// An agent that has slow work overrides this method to leave that work for its own thread.
  default boolean doShortWork() {
    return doWork();
  }

  /// Returns whether the next iteration may take a long time. If so, only the agent's own thread
  /// may run that iteration.
  default boolean isNextIterationLong() {
    return false;
  }

  /// Returns the nanoseconds until the agent must run even without a wake-up, or [Long#MAX_VALUE]
  /// if it has no scheduled work.
  default long nanosUntilDue() {
    return Long.MAX_VALUE;
  }
}
