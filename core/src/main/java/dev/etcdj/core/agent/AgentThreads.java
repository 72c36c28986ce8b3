package dev.etcdj.core.agent;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/// The threads that run a member's agents. They are stopped in the reverse order of their start.
public final class AgentThreads implements AutoCloseable {
  /// The name of a system property. If it is `false`, each agent runs only on its own thread, and
  /// [Wakeup#invoke] only wakes that thread.
  static final String BORROW_THREADS = "etcdj.borrowThreads";

  private final boolean borrowsThreads = !"false".equals(System.getProperty(BORROW_THREADS));
  private final Consumer<Throwable> onFailure;
  private final Deque<AgentRunner> runners = new ArrayDeque<>();

  /// @param onFailure receives any exception that an agent throws; that agent does not run again
  public AgentThreads(Consumer<Throwable> onFailure) {
    this.onFailure = onFailure;
  }

  /// Starts a thread for `agent` and connects `wakeup` to it.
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
