package dev.etcdj.core.agent;

import java.util.List;
import java.util.function.BooleanSupplier;

/// Wraps an agent that passes work to downstream agents. Under light load, the wrapped agent's
/// thread runs the downstream agents inline instead of waking their threads, which saves context
/// switches. Under heavy load their threads are woken, so that all agents work in parallel.
public final class ChainedAgent implements Agent {
  private final Agent first;
  private final BooleanSupplier lightLoad;
  private final List<Wakeup> next;

  /// @param lightLoad returns whether the last iteration of `first` was short and left no work
  ///     queued
  /// @param next the wake-ups of the downstream agents, in the order in which work passes through
  ///     those agents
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
      // Release in order. An agent that runs inline here may wake a later agent. That wake-up is
      // still deferred, so the later agent can also run inline.
      for (Wakeup wakeup : next) {
        wakeup.release(runInline);
      }
    }
  }
}
