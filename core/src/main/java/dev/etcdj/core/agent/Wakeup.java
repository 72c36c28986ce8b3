package dev.etcdj.core.agent;

import org.jspecify.annotations.Nullable;

/// Wakes an agent whose runner does not exist yet when the agent is made: parts are handed this,
/// and it is connected once the runner stands. A wake-up before that is not lost, because a runner
/// looks for work when it starts.
///
/// A thread may hold back the wake-ups that its own work causes and then decide how to pass them
/// on ([ChainedAgent]).
public final class Wakeup implements Runnable {
  // Written once while the member is put together, read by any thread.
  private volatile Runnable target = () -> {};
  private volatile Runnable invoke = () -> {};

  // Written by the holding thread, read by any thread.
  private volatile @Nullable Thread holder;

  /// Used by the holding thread alone.
  private boolean heldBack;

  /// Passes wake-ups on to a runner from now on.
  public void connect(AgentRunner runner) {
    connect(runner::wake, runner::invoke);
  }

  /// Passes wake-ups on to whatever drives the agent, which no other thread may invoke.
  public void connect(Runnable driver) {
    connect(driver, driver);
  }

  /// Passes wake-ups and invocations on to a driver that stands for a runner.
  public void connect(Runnable onWake, Runnable onInvoke) {
    target = onWake;
    invoke = onInvoke;
  }

  @Override
  public void run() {
    pass(target);
  }

  /// Has the current thread do the agent's work, if the agent sleeps; else wakes it. For work that
  /// is known to be small.
  public void invoke() {
    pass(invoke);
  }

  private void pass(Runnable to) {
    if (holder == Thread.currentThread()) {
      heldBack = true;
    } else {
      to.run();
    }
  }

  /// Holds back the wake-ups of the current thread until [#release]. One thread at a time.
  void hold() {
    holder = Thread.currentThread();
  }

  /// @param here whether the current thread does the work itself, if it can
  void release(boolean here) {
    holder = null;
    if (heldBack) {
      heldBack = false;
      (here ? invoke : target).run();
    }
  }
}
