package dev.etcdj.core.agent;

import java.time.Duration;
import java.util.function.Consumer;

/// Repeats a task that may block, such as reading a file, on a daemon thread of its own.
public final class Poller implements AutoCloseable {
  /// One round of the work.
  @FunctionalInterface
  public interface Task {
    /// @return the pause before the next round
    Duration poll() throws InterruptedException;
  }

  private final Thread thread;

  // Written by close(), read by the thread, whose task may have cleared the interrupt.
  private volatile boolean closed;

  /// @param firstPause between the start and the first round
  public Poller(String threadName, Duration firstPause, Task task) {
    this.thread =
        Thread.ofPlatform().daemon().name(threadName).unstarted(() -> run(firstPause, task));
  }

  public void start() {
    thread.start();
  }

  /// @param onFailure receives an unexpected exception, after which no round follows
  public void start(Consumer<Throwable> onFailure) {
    thread.setUncaughtExceptionHandler((_, cause) -> onFailure.accept(cause));
    thread.start();
  }

  private void run(Duration firstPause, Task task) {
    try {
      for (Duration pause = firstPause; !closed; pause = task.poll()) {
        Thread.sleep(pause);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /// Interrupts the round that runs, and does not wait for its end.
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
  }
}
