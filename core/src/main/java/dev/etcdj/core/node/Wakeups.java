package dev.etcdj.core.node;

import dev.etcdj.core.agent.Wakeup;
import java.util.List;

/// One [Wakeup] for each agent of a [CoreNode]. The wake-ups are created before the agents, so that
/// an agent's constructor can take the wake-ups of other agents.
public record Wakeups(
    Wakeup backend,
    Wakeup compaction,
    Wakeup watch,
    Wakeup wal,
    Wakeup walRead,
    Wakeup segments,
    Wakeup apply,
    Wakeup timers,
    Wakeup raft) {
  public Wakeups() {
    this(
        new Wakeup(),
        new Wakeup(),
        new Wakeup(),
        new Wakeup(),
        new Wakeup(),
        new Wakeup(),
        new Wakeup(),
        new Wakeup(),
        new Wakeup());
  }

  /// Wakes all agents.
  public void wakeAll() {
    for (Wakeup each :
        List.of(backend, compaction, watch, wal, walRead, segments, apply, timers, raft)) {
      each.run();
    }
  }
}
