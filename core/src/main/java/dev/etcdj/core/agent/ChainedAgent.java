package dev.etcdj.core.agent;

import java.util.List;
import java.util.function.BooleanSupplier;

/// Runs an agent and, under light load, also runs the downstream agents that it has woken, on the
/// same thread. A single request then needs no context switches. Under heavy load the downstream
/// agents are woken as usual, so that they all work in parallel.
public final class ChainedAgent implements Agent {
  private final Agent first;
  private final BooleanSupplier lightLoad;
  private final List<Wakeup> next;

  /// @param lightLoad returns whether the last iteration of `first` was short and left no work
  ///     queued
  /// @param next the downstream agents, in the order in which work passes through them
  public ChainedAgent(Agent first, BooleanSupplier lightLoad, List<Wakeup> next) {
    this.first = first;
    this.lightLoad = lightLoad;
    this.next = List.copyOf(next);
  }

  @Override
  public String name() {
    return first.name();
  }

  @Override
  public long nanosUntilDue() {
    return first.nanosUntilDue();
  }

  @Override
  public boolean doWork() {
    for (Wakeup wakeup : next) {
      wakeup.hold();
    }
    boolean runInline = false;
    try {
      boolean worked = first.doWork();
      runInline = lightLoad.getAsBoolean();
      return worked;
    } finally {
      // While one agent is invoked, the wake-ups of the later agents are still deferred.
      for (Wakeup wakeup : next) {
        wakeup.release(runInline);
      }
    }
  }
}
