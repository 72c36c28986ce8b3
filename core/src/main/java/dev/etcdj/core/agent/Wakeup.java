package dev.etcdj.core.agent;

import org.jspecify.annotations.Nullable;

/// Wakes an agent when it has new work. Components receive this object before the agent's
/// [AgentRunner] exists, and [#connect] attaches the runner later. A wake-up before that has no
/// effect, but no work is missed, because a runner checks for work when it starts.
///
/// A thread may defer the wake-ups that it causes, and decide later whether to wake the agent's
/// thread or to run the agent inline. [ChainedAgent] does so.
public final class Wakeup implements Runnable {
  // Written once while the member is assembled, read by any thread.
  private volatile Runnable wakeAction = () -> {};
  private volatile Runnable inlineAction = () -> {};

  // The thread that has called hold(), or null. That thread writes the field; any thread reads it.
  private volatile @Nullable Thread deferringThread;

  /// Whether `deferringThread` has caused a wake-up since [#hold]. Only that thread uses this
  /// field.
  private boolean deferred;

  /// Forwards all later wake-ups, and all requests to run the agent inline, to `runner`.
  public void connect(AgentRunner runner) {
    connect(runner::wake, runner::runInlineOrWake);
  }

  /// Makes every wake-up call `driver`. A request to run the agent inline also just calls `driver`,
  /// so the agent never runs inline.
  public void connect(Runnable driver) {
    connect(driver, driver);
  }

  /// Makes [#run] call `onWake`, and [#runInlineOrWake] call `onInline`.
  public void connect(Runnable onWake, Runnable onInline) {
    wakeAction = onWake;
    inlineAction = onInline;
  }

  @Override
  public void run() {
    deliver(wakeAction);
  }

  /// Runs the agent inline on the current thread if the agent's own thread is asleep, and otherwise
  /// wakes the agent. Use this method only for work that is known to be short.
  public void runInlineOrWake() {
    deliver(inlineAction);
  }

  private void deliver(Runnable action) {
    if (deferringThread == Thread.currentThread()) {
      deferred = true;
    } else {
      action.run();
    }
  }

  /// Defers the wake-ups that the current thread causes, until that thread calls [#release].
  /// Wake-ups from other threads are not deferred. Only one thread at a time may defer wake-ups.
  void hold() {
    deferringThread = Thread.currentThread();
  }

  /// Stops deferring wake-ups, and delivers the deferred wake-up if there is one.
  ///
  /// @param runInline whether the current thread should run the agent itself if the agent's own
  ///     thread is asleep
  void release(boolean runInline) {
    deferringThread = null;
    if (deferred) {
      deferred = false;
      (runInline ? inlineAction : wakeAction).run();
    }
  }
}
