package dev.etcdj.server.statemachine.agent;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/// The threads that drive a member's agents. Stopped in the reverse order of their start.
public final class AgentThreads implements AutoCloseable {
  private final Consumer<Throwable> onFailure;
  private final Deque<AgentRunner> runners = new ArrayDeque<>();

  /// @param onFailure told when an agent threw; its thread has ended
  public AgentThreads(Consumer<Throwable> onFailure) {
    this.onFailure = onFailure;
  }

  /// Gives `agent` a thread and lets `wakeup` wake it.
  public void drive(Agent agent, Wakeup wakeup) {
    AgentRunner runner = new AgentRunner(agent, onFailure);
    wakeup.connect(runner);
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
