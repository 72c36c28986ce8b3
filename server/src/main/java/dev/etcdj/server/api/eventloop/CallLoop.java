package dev.etcdj.server.api.eventloop;

import dev.etcdj.core.pipeline.CallExecutor;
import dev.etcdj.server.transport.call.LoopScheduler;
import io.netty.util.concurrent.ScheduledFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The [CallExecutor] of a call whose connection belongs to a Netty event loop.
///
/// @param disconnect runs after a task has thrown, because the call would otherwise stay open and
///     silent
public record CallLoop(LoopScheduler scheduler, Runnable disconnect) implements CallExecutor {
  private static final Logger LOG = LoggerFactory.getLogger(CallLoop.class);

  /// Returns the loop of the current thread.
  public static CallLoop current(Runnable disconnect) {
    return new CallLoop(LoopScheduler.current(), disconnect);
  }

  private Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error failure) {
        disconnect.run();
        LOG.error("a call failed", failure);
      }
    };
  }

  @Override
  public Object thread() {
    return scheduler;
  }

  @Override
  public void execute(Runnable task) {
    scheduler.execute(guarded(task));
  }

  @Override
  public void enqueue(Runnable task) {
    scheduler.enqueue(guarded(task));
  }

  @Override
  public void enqueueAfterPoll(Runnable task) {
    scheduler.enqueueAfterPoll(guarded(task));
  }

  @Override
  public void enqueueBackground(Runnable task) {
    scheduler.enqueueBackground(guarded(task));
  }

  /// Runs `task` on the loop after a delay.
  public ScheduledFuture<?> schedule(Runnable task, long delayNanos) {
    return scheduler.schedule(guarded(task), delayNanos);
  }

  @Override
  public boolean tryEnqueueAfter(long delayNanos, Runnable task) {
    if (scheduler.hasTimers()) {
      var _ = schedule(task, delayNanos);
    }
    return scheduler.hasTimers();
  }
}
