package dev.etcdj.core.agent;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/// Runs one [Agent] on a dedicated platform thread, which sleeps while the agent has no work.
/// [#wake] makes a system call only if the thread is asleep. While it sleeps, another thread may
/// run the agent with [#invoke]. That thread is called the invoker, as in Agrona.
///
/// Invariant: at most one thread runs the agent at a time, and it sees all writes of the threads
/// that ran the agent before.
public final class AgentRunner implements AutoCloseable {
  /// The agent's own thread is running the agent, or is about to check for work.
  private static final int RUNNING = 0;

  /// Like [#RUNNING], but there may be new work that the thread has not seen.
  private static final int WOKEN = 1;

  private static final int PARKED = 2;

  /// An invoker is running the agent.
  private static final int INVOKED = 3;

  /// Like [#INVOKED], but there may be new work that the invoker has not seen.
  private static final int INVOKED_AND_WOKEN = 4;

  private static final int MAX_INVOKER_ITERATIONS = 4;

  /// The tolerance for comparing deadlines. The agent and the runner read the clock separately, so
  /// they compute slightly different values for the same deadline.
  private static final long CLOCK_SLACK_NANOS = 100_000;

  private final Agent agent;
  private final Consumer<Throwable> onFailure;
  private final Thread thread;
  private final AtomicInteger state = new AtomicInteger(RUNNING);
  // Written by close() and by a failed invoker, read by the agent's thread and by invokers.
  private volatile boolean closing;
  // Written by the agent's thread, read by invokers.
  private volatile boolean waitsForInvoker;
  private volatile long parkedUntilNanos;

  /// @param onFailure receives any exception that the agent throws; the agent does not run again
  public AgentRunner(Agent agent, Consumer<Throwable> onFailure) {
    this.agent = agent;
    this.onFailure = onFailure;
    this.thread = Thread.ofPlatform().name(agent.name()).daemon().unstarted(this::run);
  }

  public void start() {
    thread.start();
  }

  /// Makes the agent check for work. Thread-safe, and never blocks.
  public void wake() {
    while (true) {
      int current = state.get();
      switch (current) {
        case WOKEN, INVOKED_AND_WOKEN -> {
          return;
        }
        case INVOKED -> {
          if (state.compareAndSet(INVOKED, INVOKED_AND_WOKEN)) {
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

  /// Runs a few iterations of the agent on the calling thread if the agent's thread is asleep, and
  /// otherwise wakes that thread. For a small amount of work this saves two context switches. Any
  /// thread except the agent's own may call it.
  public void invoke() {
    if (!state.compareAndSet(PARKED, INVOKED)) {
      wake();
      return;
    }
    boolean hasMoreWork = true;
    Throwable failed = null;
    try {
      for (int iteration = 0;
          hasMoreWork
              && !closing
              && iteration < MAX_INVOKER_ITERATIONS
              && !agent.isNextIterationLong();
          iteration++) {
        // The invoker also handles work that other threads have added in the meantime.
        hasMoreWork = agent.doShortWork() || state.compareAndSet(INVOKED_AND_WOKEN, INVOKED);
      }
      hasMoreWork = hasMoreWork || closing || isDueSooner();
    } catch (Throwable failure) {
      closing = true;
      failed = failure;
    }
    if (hasMoreWork || closing || !state.compareAndSet(INVOKED, PARKED)) {
      state.set(WOKEN);
      LockSupport.unpark(thread);
    } else if (waitsForInvoker) {
      LockSupport.unpark(thread);
    }
    // The listener may call close(), which waits until this invoker has left.
    if (failed != null) {
      onFailure.accept(failed);
    }
  }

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

  /// Sets the state to [#RUNNING], after waiting for any invoker to finish.
  private void enter() {
    while (true) {
      int current = state.get();
      if (current < INVOKED) {
        if (state.compareAndSet(current, RUNNING)) {
          return;
        }
      } else {
        waitsForInvoker = true;
        if (state.get() >= INVOKED) {
          LockSupport.park(this);
        }
        waitsForInvoker = false;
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

  /// Stops the thread and waits for it to exit. Work in progress finishes first, including that of
  /// an invoker.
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
