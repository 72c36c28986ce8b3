package dev.etcdj.core.agent;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/// Starts one thread for each agent of a member, and stops the threads in reverse order.
public final class AgentThreads implements AutoCloseable {
  /// The name of a system property. If the property is `false`, each agent runs only on its own
  /// thread, and never inline on another thread.
  static final String BORROW_THREADS = "etcdj.borrowThreads";

  private final boolean allowsInline = !"false".equals(System.getProperty(BORROW_THREADS));
  private final Consumer<Throwable> onFailure;
  private final Deque<AgentRunner> runners = new ArrayDeque<>();

  /// @param onFailure receives any exception that an agent throws; that agent does not run again
  public AgentThreads(Consumer<Throwable> onFailure) {
    this.onFailure = onFailure;
  }

  /// Starts a thread for `agent`, and makes `wakeup` wake that thread.
  public void drive(Agent agent, Wakeup wakeup) {
    AgentRunner runner = new AgentRunner(agent, onFailure);
    if (allowsInline) {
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
