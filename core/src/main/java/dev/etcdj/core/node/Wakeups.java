package dev.etcdj.core.node;

import dev.etcdj.core.agent.Wakeup;
import java.util.List;

/// How each agent of a core is told that it has work. They exist before the agents do.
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
  public void all() {
    for (Wakeup each :
        List.of(backend, compaction, watch, wal, walRead, segments, apply, timers, raft)) {
      each.run();
    }
  }
}
