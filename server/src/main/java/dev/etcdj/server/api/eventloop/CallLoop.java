package dev.etcdj.server.api.eventloop;

import dev.etcdj.server.api.service.CallExecutor;
import dev.etcdj.server.transport.call.LoopScheduler;
import io.netty.util.concurrent.ScheduledFuture;

/// The [CallExecutor] of a call whose connection belongs to a Netty event loop.
public record CallLoop(LoopScheduler scheduler) implements CallExecutor {
  /// Returns the loop of the current thread.
  public static CallLoop current() {
    return new CallLoop(LoopScheduler.current());
  }

  @Override
  public void execute(Runnable task) {
    scheduler.execute(task);
  }

  @Override
  public void enqueue(Runnable task) {
    scheduler.enqueue(task);
  }

  @Override
  public void enqueueAfterPoll(Runnable task) {
    scheduler.enqueueAfterPoll(task);
  }

  @Override
  public void enqueueBackground(Runnable task) {
    scheduler.enqueueBackground(task);
  }

  /// Runs `task` on the loop after a delay.
  public ScheduledFuture<?> schedule(Runnable task, long delayNanos) {
    return scheduler.schedule(task, delayNanos);
  }

  @Override
  public boolean tryEnqueueAfter(long delayNanos, Runnable task) {
    if (scheduler.hasTimers()) {
      var _ = schedule(task, delayNanos);
    }
    return scheduler.hasTimers();
  }
}
