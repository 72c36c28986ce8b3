package dev.etcdj.server.api.eventloop;

import dev.etcdj.server.api.service.CallExecutor;
import dev.etcdj.server.transport.call.BackgroundSlice;
import dev.etcdj.server.transport.call.LoopClock;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.ScheduledFuture;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The event loop that a call lives on. Everything a call does happens there, so its state needs
/// no locks; other threads bring results through a queue of which one wake-up drains all that has
/// gathered. Bounded by the calls themselves: each has at most one result under way.
public final class CallLoop implements CallExecutor, Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(CallLoop.class);

  // After a turn the loop looks at its sockets before the next. Left to itself Netty goes on with
  // tasks for a second, in which a few streams that always have something to send keep every other
  // call from being read.
  private static final int TASKS_PER_TURN = 256;
  private static final long NANOS_PER_TURN = 1_000_000;

  // Tasks that were left for the next turn get as long as they had to wait for it. In an overload
  // the sockets take a tenth of a second, and with a millisecond after each the answers of what was
  // admitted would be the last thing done.
  private static final long MOST_NANOS_PER_TURN = 100_000_000;
  private static final int TASKS_PER_CLOCK_READING = 4;

  private static final FastThreadLocal<CallLoop> CURRENT =
      new FastThreadLocal<>() {
        @Override
        protected CallLoop initialValue() {
          return new CallLoop(ThreadExecutorMap.currentExecutor());
        }
      };

  // Null outside an event loop, for transports without one: tasks run where they come from.
  private final @Nullable EventExecutor executor;
  private final LongSupplier clock;
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicBoolean scheduled = new AtomicBoolean();

  // The loop's own.
  private long leftNanos;
  private boolean left;
  private final Queue<Runnable> background = new ArrayDeque<>();
  private final Runnable beginSlice = this::beginSlice;
  private final Runnable continueSlice = this::runBackground;
  private boolean backgroundScheduled;
  private final BackgroundSlice slice = BackgroundSlice.current();

  private CallLoop(@Nullable EventExecutor executor) {
    this.executor = executor;
    this.clock = LoopClock.of(executor);
  }

  /// The loop of the current thread.
  public static CallLoop current() {
    return CURRENT.get();
  }

  /// Runs `task` on the loop: at once when called there. Any thread.
  @Override
  public void execute(Runnable task) {
    if (executor == null || executor.inEventLoop()) {
      runSafely(task);
      return;
    }
    enqueue(task);
  }

  /// Runs `task` on the loop, never before this returns there.
  @Override
  public void enqueue(Runnable task) {
    tasks.add(task);
    schedule();
  }

  private void schedule() {
    if (scheduled.compareAndSet(false, true)) {
      if (executor == null) {
        run();
      } else {
        executor.execute(this);
      }
    }
  }

  /// A turn. What tasks add meanwhile belongs to it, or to the next one. An [Error] ends the turn,
  /// and Netty logs it; the other calls go on in the next.
  @Override
  public void run() {
    try {
      takeTurn();
    } finally {
      // First: what is added from here on schedules a turn of its own, or is seen below.
      scheduled.set(false);
      if (!tasks.isEmpty() && scheduled.compareAndSet(false, true)) {
        scheduleAfterSockets();
      }
    }
  }

  private void takeTurn() {
    long began = clock.getAsLong();
    long allowed = left ? Math.min(began - leftNanos, MOST_NANOS_PER_TURN) : 0;
    for (int i = 1; i <= TASKS_PER_TURN || allowed > NANOS_PER_TURN; i++) {
      Runnable task = tasks.poll();
      if (task == null) {
        break;
      }
      runSafely(task);
      if (i % TASKS_PER_CLOCK_READING == 0
          && clock.getAsLong() - began > Math.max(allowed, NANOS_PER_TURN)) {
        break;
      }
    }
    left = !tasks.isEmpty();
    if (left) {
      leftNanos = clock.getAsLong();
    }
  }

  /// A task that is due comes after the sockets, one that is executed before them.
  private void scheduleAfterSockets() {
    if (executor == null) {
      run();
    } else {
      executor.schedule(this, 1, TimeUnit.NANOSECONDS);
    }
  }

  /// Runs `task` on the loop after a while.
  public ScheduledFuture<?> schedule(Runnable task, long delayNanos) {
    if (executor == null) {
      throw new IllegalStateException("not on an event loop");
    }
    return executor.schedule(() -> runSafely(task), delayNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public boolean tryEnqueueAfter(long delayNanos, Runnable task) {
    if (executor == null) {
      return false;
    }
    var _ = schedule(task, delayNanos);
    return true;
  }

  @Override
  public void enqueueAfterPoll(Runnable task) {
    if (executor == null) {
      enqueue(task);
      return;
    }
    // The second step puts it behind the events that other timers of that moment queue, such as a
    // channel's return to writability.
    executor.schedule(() -> executor.execute(() -> runSafely(task)), 1, TimeUnit.NANOSECONDS);
  }

  /// Runs `task` as background work, which gets all the time that the loop has left, and half of a
  /// busy loop. On the loop only. Bounded by the calls: each has one task here at most.
  @Override
  public void enqueueBackground(Runnable task) {
    if (executor == null) {
      enqueue(task);
      return;
    }
    background.add(task);
    scheduleBackground();
  }

  private void scheduleBackground() {
    if (backgroundScheduled || executor == null) {
      return;
    }
    backgroundScheduled = true;
    if (slice.isRunning()) {
      // Behind the flushes that the tasks have caused, so that the slice pays for those too.
      executor.execute(continueSlice);
    } else {
      slice.request();
      executor.schedule(beginSlice, 1, TimeUnit.NANOSECONDS);
    }
  }

  private void beginSlice() {
    slice.begin();
    runBackground();
  }

  /// Runs at least one task. A task that is queued meanwhile runs after the next flush.
  private void runBackground() {
    try {
      for (int waiting = background.size(); waiting > 0; waiting--) {
        runSafely(background.remove());
        if (!slice.isRunning()) {
          break;
        }
      }
    } finally {
      backgroundScheduled = false;
      if (!background.isEmpty()) {
        scheduleBackground();
      }
    }
  }

  private static void runSafely(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      LOG.error("a call failed", e);
    }
  }
}
