package dev.etcdj.core.pipeline;

/// The event loop of a call. Only the event loop's thread accesses the call's state, so the call
/// needs no locks.
public interface CallExecutor {
  /// Returns an object that identifies the event loop's thread. Executors that run on the same
  /// thread return equal objects.
  default Object thread() {
    return this;
  }

  /// Runs `task` immediately if called on the event loop, and otherwise queues it for the event
  /// loop. Thread-safe.
  void execute(Runnable task);

  /// Queues `task` for the event loop. Unlike [#execute], it queues the task even if called on the
  /// event loop. Thread-safe.
  void enqueue(Runnable task);

  /// Runs `task` after the event loop has next polled its sockets and handled their events. Must be
  /// called on the event loop.
  default void enqueueAfterPoll(Runnable task) {
    enqueue(task);
  }

  /// Runs `task` after a delay. Must be called on the event loop.
  ///
  /// @return false if the event loop has no timers, in which case `task` never runs
  default boolean tryEnqueueAfter(long delayNanos, Runnable task) {
    return false;
  }

  /// Queues a task that can wait, such as one step of a watcher's catch-up. The server's
  /// `LoopScheduler` runs these background tasks in time slices, and polls the sockets between two
  /// slices. A slice lasts as long as its tasks have waited, from 0.2 to 50 ms. So background tasks
  /// get all the time of an idle event loop, and about half the time of a busy one.
  ///
  /// Must be called on the event loop. A call may have at most one background task queued, which
  /// bounds the queue.
  void enqueueBackground(Runnable task);
}
