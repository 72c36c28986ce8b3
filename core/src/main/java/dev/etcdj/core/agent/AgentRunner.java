package dev.etcdj.core.agent;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// Runs one [Agent] on a dedicated platform thread, which sleeps while the agent has no work.
/// [#wake] makes a system call only if that thread is asleep. While that thread is asleep, another
/// thread may run the agent inline, with [#runInlineOrWake].
///
/// Invariant: at most one thread runs the agent at a time, and that thread sees all writes of the
/// threads that ran the agent before.
public final class AgentRunner implements AutoCloseable {
  /// Applying a transaction recurses as deeply as the transaction nests. Only the pages that are
  /// used take memory.
  public static final long STACK_BYTES = 16 << 20;

  /// The agent's own thread is running the agent, or is about to check for work.
  private static final int RUNNING = 0;

  /// The agent's own thread must check for work again before it sleeps, because new work may have
  /// arrived.
  private static final int WOKEN = 1;

  /// The agent's own thread is asleep, and no other thread is running the agent.
  private static final int PARKED = 2;

  /// A thread other than the agent's own is running the agent inline.
  private static final int INLINE = 3;

  /// Another thread is running the agent inline, and there may be new work that it has not seen.
  private static final int INLINE_AND_WOKEN = 4;

  private static final int MAX_INLINE_ITERATIONS = 4;

  /// The tolerance for comparing deadlines. The agent and the runner read the clock separately, so
  /// they compute slightly different values for the same deadline.
  private static final long CLOCK_SLACK_NANOS = 100_000;

  private final Agent agent;
  private final Consumer<Throwable> onFailure;
  private final Thread thread;
  private final AtomicInteger state = new AtomicInteger(RUNNING);
  // Set by close(), or when the agent throws while it runs inline. Every thread that runs the agent
  // reads this field.
  private volatile boolean closing;
  // The agent's own thread writes the next two fields. A thread that runs the agent inline reads
  // them to decide whether to unpark the agent's own thread.
  private volatile boolean waitsForInlineRun;
  private volatile long parkedUntilNanos;

  /// @param onFailure receives any exception that the agent throws; the agent does not run again
  public AgentRunner(Agent agent, Consumer<Throwable> onFailure) {
    this.agent = agent;
    this.onFailure = onFailure;
    this.thread =
        Thread.ofPlatform().name(agent.name()).daemon().stackSize(STACK_BYTES).unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  /// Makes the agent check for work. Thread-safe, and never blocks.
  public void wake() {
    while (true) {
      int current = state.get();
      switch (current) {
        case WOKEN, INLINE_AND_WOKEN -> {
          return;
        }
        case INLINE -> {
          if (state.compareAndSet(INLINE, INLINE_AND_WOKEN)) {
            return;
          }
        }
        default -> {
          if (state.compareAndSet(current, WOKEN)) {
            if (current == PARKED) {
              LockSupport.unpark(thread);
            }
            return;
          }
        }
      }
    }
  }

  /// If the agent's own thread is asleep, runs a few iterations of the agent on the calling thread,
  /// and wakes the agent's own thread only if work remains. For a small amount of work, this saves
  /// two context switches. If the agent is already running or woken, acts like [#wake]. Any thread
  /// except the agent's own may call this method.
  public void runInlineOrWake() {
    if (!state.compareAndSet(PARKED, INLINE)) {
      wake();
      return;
    }
    boolean hasMoreWork = true;
    Throwable failed = null;
    try {
      for (int iteration = 0;
          hasMoreWork
              && !closing
              && iteration < MAX_INLINE_ITERATIONS
              && !agent.isNextIterationLong();
          iteration++) {
        // If another thread has called wake() in the meantime, run again to handle its work.
        hasMoreWork = agent.doShortWork() || state.compareAndSet(INLINE_AND_WOKEN, INLINE);
      }
      hasMoreWork = hasMoreWork || closing || isDueSooner();
    } catch (Throwable failure) {
      closing = true;
      failed = failure;
    }
    if (hasMoreWork || closing || !state.compareAndSet(INLINE, PARKED)) {
      state.set(WOKEN);
      LockSupport.unpark(thread);
    } else if (waitsForInlineRun) {
      LockSupport.unpark(thread);
    }
    // Report the failure last. `onFailure` may call close(), which waits until the state is no
    // longer INLINE, so an earlier call would deadlock.
    if (failed != null) {
      onFailure.accept(failed);
    }
  }

  /// Returns whether the agent has scheduled work that is due before its own thread will wake up.
  private boolean isDueSooner() {
    long nanos = agent.nanosUntilDue();
    return nanos != Long.MAX_VALUE
        && (parkedUntilNanos == Long.MAX_VALUE
            || System.nanoTime() + nanos - parkedUntilNanos < -CLOCK_SLACK_NANOS);
  }

  private void run() {
    try {
      for (enter(); !closing; enter()) {
        if (!agent.doWork()) {
          sleep();
        }
      }
    } catch (Throwable failure) {
      onFailure.accept(failure);
    }
  }

  /// Sets the state to [#RUNNING]. If another thread is running the agent inline, first waits until
  /// that thread has finished.
  private void enter() {
    while (true) {
      int current = state.get();
      if (current < INLINE) {
        if (state.compareAndSet(current, RUNNING)) {
          return;
        }
      } else {
        waitsForInlineRun = true;
        if (state.get() >= INLINE) {
          LockSupport.park(this);
        }
        waitsForInlineRun = false;
      }
    }
  }

  private void sleep() {
    long nanos = agent.nanosUntilDue();
    if (nanos <= 0) {
      return;
    }
    parkedUntilNanos = nanos == Long.MAX_VALUE ? nanos : System.nanoTime() + nanos;
    if (!state.compareAndSet(RUNNING, PARKED)) {
      return;
    }
    if (nanos != Long.MAX_VALUE) {
      LockSupport.parkNanos(this, nanos);
      return;
    }
    while (state.get() != WOKEN && !closing) {
      LockSupport.park(this);
    }
  }

  /// Stops the agent's own thread and waits for it to exit, unless the caller is that thread. An
  /// iteration in progress finishes first, even if it runs inline on another thread.
  @Override
  public void close() {
    closing = true;
    wake();
    LockSupport.unpark(thread);
    if (Thread.currentThread() == thread) {
      return;
    }
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
