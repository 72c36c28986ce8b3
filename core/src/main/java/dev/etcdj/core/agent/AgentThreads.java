package dev.etcdj.core.agent;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/// The threads that drive a member's agents. Stopped in the reverse order of their start.
public final class AgentThreads implements AutoCloseable {
  /// A system property. With `false`, only an agent's own thread does its work: each
  /// [Wakeup#invoke] is a plain wake-up.
  static final String BORROW_THREADS = "etcdj.borrowThreads";

  private final boolean borrowsThreads = !"false".equals(System.getProperty(BORROW_THREADS));
  private final Consumer<Throwable> onFailure;
  private final Deque<AgentRunner> runners = new ArrayDeque<>();

  /// @param onFailure told when an agent threw; its thread has ended
  public AgentThreads(Consumer<Throwable> onFailure) {
    this.onFailure = onFailure;
  }

  /// Gives `agent` a thread and lets `wakeup` wake it.
  public void drive(Agent agent, Wakeup wakeup) {
    AgentRunner runner = new AgentRunner(agent, onFailure);
    if (borrowsThreads) {
      wakeup.connect(runner);
    } else {
      wakeup.connect(runner::wake);
    }
    runners.push(runner);
    runner.start();
  }

  @Override
  public void close() {
    while (!runners.isEmpty()) {
      runners.pop().close();
    }
  }
}
