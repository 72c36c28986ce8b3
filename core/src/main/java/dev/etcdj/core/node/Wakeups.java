package dev.etcdj.core.node;

import dev.etcdj.core.agent.Wakeup;
import java.util.List;

/// The wake-up signal of each agent of a [CoreNode]. The signals are created before the agents.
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
