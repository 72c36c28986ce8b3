package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.agent.Agent;
import java.util.PriorityQueue;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Runs short tasks on one thread, at or after their scheduled time. To keep the number of tasks
/// small, proposals and reads do not schedule one timeout each. Instead, one periodic task checks
/// all proposals, and another checks all reads.
public final class Timers implements Agent {
  private static final int MAX_TASKS_PER_ITERATION = 64;
  private static final long MAX_ALIGNED_PERIOD_NANOS = 1_000_000_000L;

  private final LongSupplier nanoClock;
  private final Runnable wake;
  // `tasks` and `sequence` are guarded by `synchronized (tasks)`.
  private final PriorityQueue<Task> tasks = new PriorityQueue<>();
  private long sequence;

  /// @param wake wakes the timer thread when a new task is due before all others, so that the
  ///     thread recomputes how long it may sleep
  public Timers(LongSupplier nanoClock, Runnable wake) {
    this.nanoClock = nanoClock;
    this.wake = wake;
  }

  /// A scheduled task.
  public interface Handle {
    /// Cancels the task. A task that is already running is not interrupted.
    void cancel();
  }

  /// Runs `task` once, after `delayNanos`. Thread-safe.
  public Handle after(long delayNanos, Runnable task) {
    return add(delayNanos, 0, task);
  }

  /// Runs `task` every `periodNanos`, starting one period from now. If the period is at most one
  /// second, the runs are aligned to multiples of the period, so the time between two runs may be
  /// as short as half a period. Thread-safe.
  public Handle every(long periodNanos, Runnable task) {
    return add(periodNanos, periodNanos, task);
  }

  private Handle add(long delayNanos, long periodNanos, Runnable run) {
    boolean first;
    Task task;
    synchronized (tasks) {
      task = new Task(nanoClock.getAsLong() + delayNanos, periodNanos, run, sequence++);
      tasks.add(task);
      first = tasks.peek() == task;
    }
    if (first) {
      wake.run();
    }
    return task;
  }

  /// Reads the monotonic clock of these timers. Thread-safe.
  public long nanoTime() {
    return nanoClock.getAsLong();
  }

  @Override
  public String name() {
    return "timers";
  }

  @Override
  public boolean doWork() {
    int ran = 0;
    while (ran < MAX_TASKS_PER_ITERATION) {
      Task due = takeDue();
      if (due == null) {
        break;
      }
      due.run.run();
      ran++;
    }
    return ran > 0;
  }

  private @Nullable Task takeDue() {
    synchronized (tasks) {
      long now = nanoClock.getAsLong();
      Task head = tasks.peek();
      if (head == null || head.dueNanos - now > 0) {
        return null;
      }
      tasks.poll();
      if (head.periodNanos > 0) {
        head.dueNanos = nextRun(now, head.periodNanos);
        tasks.add(head);
      }
      return head;
    }
  }

  /// Returns the time at which a periodic task runs next. The period counts from `now`, so that a
  /// task does not make up for the runs that it missed during a pause.
  ///
  /// A task with a period of at most one second is aligned to a multiple of its period. Several
  /// tasks are then due together and need only one wake-up of the thread. This matters because
  /// wake-ups cause most of the CPU use of an idle member.
  private static long nextRun(long now, long periodNanos) {
    if (periodNanos > MAX_ALIGNED_PERIOD_NANOS) {
      return now + periodNanos;
    }
    return now + Math.max(periodNanos - Math.floorMod(now, periodNanos), periodNanos / 2);
  }

  @Override
  public long nanosUntilDue() {
    synchronized (tasks) {
      Task head = tasks.peek();
      return head == null ? Long.MAX_VALUE : Math.max(0, head.dueNanos - nanoClock.getAsLong());
    }
  }

  private final class Task implements Handle, Comparable<Task> {
    private long dueNanos;
    private final long periodNanos;
    private final Runnable run;
    private final long order;

    private Task(long dueNanos, long periodNanos, Runnable run, long order) {
      this.dueNanos = dueNanos;
      this.periodNanos = periodNanos;
      this.run = run;
      this.order = order;
    }

    @Override
    public int compareTo(Task other) {
      int byTime = Long.signum(dueNanos - other.dueNanos);
      return byTime != 0 ? byTime : Long.compare(order, other.order);
    }

    @Override
    public void cancel() {
      synchronized (tasks) {
        tasks.remove(this);
      }
    }
  }
}
