package dev.etcdj.core.agent;

import org.jspecify.annotations.Nullable;

/// Wakes an agent. Components receive this object before the agent's runner exists, and it is
/// connected to the runner later. An earlier wake-up is not lost, because a runner checks for work
/// when it starts.
///
/// A thread may defer the wake-ups that it causes, and then decide whether to wake the agent or to
/// run it inline ([ChainedAgent]).
public final class Wakeup implements Runnable {
  // Written once while the member is assembled, read by any thread.
  private volatile Runnable target = () -> {};
  private volatile Runnable invoke = () -> {};

  // The thread whose wake-ups are deferred. Written by that thread, read by any thread.
  private volatile @Nullable Thread holder;

  /// Whether a wake-up was deferred. Only the `holder` thread uses this field.
  private boolean deferred;

  /// Forwards all later wake-ups and invocations to `runner`.
  public void connect(AgentRunner runner) {
    connect(runner::wake, runner::invoke);
  }

  /// Forwards wake-ups to `driver`. [#invoke] then only wakes the agent, and never runs it inline.
  public void connect(Runnable driver) {
    connect(driver, driver);
  }

  /// Forwards wake-ups and invocations to separate callbacks, which take the place of a runner.
  public void connect(Runnable onWake, Runnable onInvoke) {
    target = onWake;
    invoke = onInvoke;
  }

  @Override
  public void run() {
    deliver(target);
  }

  /// Runs the agent on the current thread if the agent is asleep, and otherwise wakes it. Use it
  /// only for work that is known to be short.
  public void invoke() {
    deliver(invoke);
  }

  private void deliver(Runnable action) {
    if (holder == Thread.currentThread()) {
      deferred = true;
    } else {
      action.run();
    }
  }

  /// Defers the wake-ups that the current thread causes until [#release]. Only one thread at a time
  /// may do so.
  void hold() {
    holder = Thread.currentThread();
  }

  /// Delivers the deferred wake-up, if there is one.
  ///
  /// @param runInline whether the current thread should run the agent itself, if it can
  void release(boolean runInline) {
    holder = null;
    if (deferred) {
      deferred = false;
      (runInline ? invoke : target).run();
    }
  }
}
