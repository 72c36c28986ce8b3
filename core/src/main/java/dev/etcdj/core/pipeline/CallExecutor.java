package dev.etcdj.core.pipeline;

/// The one thread that a call lives on. What the call is and does is touched there only, so it
/// needs no locks.
public interface CallExecutor {
  /// Returns a key that is equal for all executors of one thread.
  default Object thread() {
    return this;
  }

  /// Runs `task` there: at once when called there. Any thread.
  void execute(Runnable task);

  /// Runs `task` there, never before this returns. Any thread.
  void enqueue(Runnable task);

  /// Runs `task` after the thread has next polled its sockets and handled what it found. On the
  /// thread itself only.
  default void enqueueAfterPoll(Runnable task) {
    enqueue(task);
  }

  /// Runs `task` there after a delay. On the thread itself only.
  ///
  /// @return false if the thread has no timers, in which case `task` never runs
  default boolean tryEnqueueAfter(long delayNanos, Runnable task) {
    return false;
  }

  /// Runs `task` when its turn comes among work that can wait. On the thread itself only. A call
  /// has one such task at most.
  void enqueueBackground(Runnable task);
}
