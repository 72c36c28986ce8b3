package dev.etcdj.core.agent;

/// A loop that one thread at a time runs, one iteration per call. In a server, an [AgentRunner]
/// calls it; in a simulation, the scheduler does.
public interface Agent {
  /// Returns the name of the agent's thread.
  String name();

  /// Does a bounded amount of work without waiting for input.
  ///
  /// @return whether it did any work; if so, it is called again before the thread sleeps
  boolean doWork();

  /// Runs one iteration on a thread other than the agent's own. It stops before any work that may
  /// take long.
  default boolean doShortWork() {
    return doWork();
  }

  /// Returns whether the next iteration may take long. If so, only the agent's own thread runs it.
  default boolean isNextIterationLong() {
    return false;
  }

  /// Returns the nanoseconds until the agent must run even without a wake-up, or [Long#MAX_VALUE]
  /// if it has no scheduled work.
  default long nanosUntilDue() {
    return Long.MAX_VALUE;
  }
}
