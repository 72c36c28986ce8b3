package dev.etcdj.core.pipeline;

/// The event loop of a call. Only this thread accesses the call's state, so the call needs no
/// locks.
public interface CallExecutor {
  /// Returns a key that is equal for all executors of one thread.
  default Object thread() {
    return this;
  }

  /// Runs `task` on the event loop, immediately if that is the current thread. Thread-safe.
  void execute(Runnable task);

  /// Queues `task` on the event loop, even if that is the current thread. Thread-safe.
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

  /// Queues `task` with low priority. Must be called on the event loop. A call has at most one such
  /// task at a time.
  void enqueueBackground(Runnable task);
}
