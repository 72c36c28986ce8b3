package dev.etcdj.server.transport.call;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.ScheduledFuture;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Divides an event loop's turn, which is the time between two polls of its sockets. Netty alone
/// would run tasks for a second, and read or write one connection for as long as it has data.
///
/// Each kind of work gets a slice of the turn. What does not fit continues after the next poll.
///
/// | work                       | slice                                     |
/// |----------------------------|-------------------------------------------|
/// | the reads of a connection  | 1 ms                                      |
/// | the writes of a connection | 1 MiB, or the rest of a background slice  |
/// | the tasks of calls         | as long as they waited, from 1 to 100 ms  |
/// | background tasks           | as long as they waited, from 0.2 to 50 ms |
///
/// So either kind of task gets all of an idle loop, and as much of a busy loop as all other work.
/// The calls bound both queues, because a call has at most one task in each.
@OwnedBy("event-loop")
public final class LoopScheduler {
  private static final Logger LOG = LoggerFactory.getLogger(LoopScheduler.class);

  /// The bytes that a connection may write in one turn.
  public static final int WRITE_SLICE_BYTES = 1 << 20;

  private static final long SLICE_NANOS = 1_000_000;
  private static final long MAX_SLICE_NANOS = 100_000_000;
  private static final long MIN_BACKGROUND_NANOS = 200_000;
  private static final long MAX_BACKGROUND_NANOS = 50_000_000;
  private static final int TASKS_PER_CLOCK_READ = 4;

  /// The index of the user-defined writability flag that pauses a channel's writes.
  private static final int WRITES_PAUSED = 1;

  private static final FastThreadLocal<LoopScheduler> CURRENT = new FastThreadLocal<>();

  /// Null on a thread that is not an event loop. Tasks then run on the thread that adds them.
  private final @Nullable EventExecutor loop;

  private final LongSupplier clock;

  /// Any thread adds to it. One wake-up of the loop runs all tasks that have gathered.
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean tasksScheduled = new AtomicBoolean();
  private final Runnable beginTasks = () -> runTasks(SLICE_NANOS);

  private final Queue<Runnable> background = new ArrayDeque<>();
  private boolean backgroundScheduled;
  private long backgroundEndNanos;

  private LoopScheduler(@Nullable EventExecutor loop) {
    this.loop = loop;
    this.clock = LoopClock.of(loop);
    this.backgroundEndNanos = clock.getAsLong();
  }

  /// Returns the scheduler of the current thread.
  public static LoopScheduler current() {
    return of(ThreadExecutorMap.currentExecutor());
  }

  /// Returns the scheduler of `loop`, which must be the current thread's event loop.
  public static LoopScheduler of(@Nullable EventExecutor loop) {
    LoopScheduler scheduler = CURRENT.get();
    if (scheduler == null || !Objects.equals(scheduler.loop, loop)) {
      scheduler = new LoopScheduler(loop);
      CURRENT.set(scheduler);
    }
    return scheduler;
  }

  /// Runs `task` on the loop, at once if called there. Any thread.
  public void execute(Runnable task) {
    if (loop == null || loop.inEventLoop()) {
      runSafely(task);
    } else {
      enqueue(task);
    }
  }

  /// Queues `task` for the loop, which drops it if it has ended. Any thread.
  public void enqueue(Runnable task) {
    tasks.add(task);
    if (tasksScheduled.compareAndSet(false, true)) {
      executeOnLoop(beginTasks);
    }
  }

  /// An [Error] ends the slice and Netty logs it. The remaining tasks run in the next slice.
  private void runTasks(long sliceNanos) {
    long endNanos = clock.getAsLong() + sliceNanos;
    try {
      int count = 0;
      for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
        runSafely(task);
        if (++count % TASKS_PER_CLOCK_READ == 0 && !isBefore(endNanos)) {
          break;
        }
      }
    } finally {
      // A task that is added after this line schedules itself, or the check below sees it.
      tasksScheduled.set(false);
      if (!tasks.isEmpty() && tasksScheduled.compareAndSet(false, true)) {
        long since = clock.getAsLong();
        afterPoll(() -> runTasks(waitedNanos(since, SLICE_NANOS, MAX_SLICE_NANOS)));
      }
    }
  }

  /// Queues a task that can wait, such as one step of a watcher's catch-up.
  public void enqueueBackground(Runnable task) {
    if (loop == null) {
      enqueue(task);
    } else {
      background.add(task);
      scheduleBackground();
    }
  }

  private void scheduleBackground() {
    if (backgroundScheduled || background.isEmpty()) {
      return;
    }
    backgroundScheduled = true;
    if (isBefore(backgroundEndNanos)) {
      // This runs behind the flushes that earlier tasks caused, so the slice pays for them too.
      executeOnLoop(this::runBackground);
      return;
    }
    long since = clock.getAsLong();
    afterPoll(
        () -> {
          backgroundEndNanos =
              clock.getAsLong() + waitedNanos(since, MIN_BACKGROUND_NANOS, MAX_BACKGROUND_NANOS);
          runBackground();
        });
  }

  /// Runs at least one task. A task that is queued meanwhile runs after the next flush.
  private void runBackground() {
    try {
      int waiting = background.size();
      do {
        runSafely(background.remove());
      } while (--waiting > 0 && isBefore(backgroundEndNanos));
    } finally {
      backgroundScheduled = false;
      scheduleBackground();
    }
  }

  /// Runs `task` after the next poll, and after the paused connections have resumed.
  public void enqueueAfterPoll(Runnable task) {
    // Netty reports a channel's return to writability in a task, so this needs a second step.
    afterPoll(() -> executeOnLoop(() -> runSafely(task)));
  }

  /// Whether this thread is an event loop, which [#schedule] needs.
  public boolean hasTimers() {
    return loop != null;
  }

  /// Runs `task` after a delay.
  public ScheduledFuture<?> schedule(Runnable task, long delayNanos) {
    if (loop == null) {
      throw new IllegalStateException("not on an event loop");
    }
    return loop.schedule(() -> runSafely(task), delayNanos, TimeUnit.NANOSECONDS);
  }

  /// The slices of one connection.
  public final class ConnectionSlices {
    private boolean reading;
    private long readEndNanos;
    private long writtenBytes;

    private ConnectionSlices() {}

    /// Decides whether the connection may go on after a batch of frames. The slice begins after the
    /// first batch, because most reads have only one.
    ///
    /// @param resume runs after the next poll if the result is false
    public boolean mayReadMore(Runnable resume) {
      if (!reading) {
        reading = true;
        readEndNanos = clock.getAsLong() + SLICE_NANOS;
      } else if (!isBefore(readEndNanos)) {
        reading = false;
        afterPoll(resume);
      }
      return reading;
    }

    /// Ends the read slice, because the socket has no more bytes.
    public void readComplete() {
      reading = false;
    }

    /// Counts written bytes, and makes `channel` unwritable from the end of its slice until the
    /// next poll. A pause during a background slice would waste the rest of that slice.
    public void wrote(Channel channel, int bytes) {
      writtenBytes += bytes;
      if (writtenBytes < WRITE_SLICE_BYTES) {
        return;
      }
      writtenBytes = 0;
      ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
      if (buffer != null && !isBefore(backgroundEndNanos)) {
        buffer.setUserDefinedWritability(WRITES_PAUSED, false);
        afterPoll(() -> buffer.setUserDefinedWritability(WRITES_PAUSED, true));
      }
    }
  }

  /// Returns the slices of a new connection on this loop.
  public ConnectionSlices newConnection() {
    return new ConnectionSlices();
  }

  private long waitedNanos(long sinceNanos, long minNanos, long maxNanos) {
    return Math.clamp(clock.getAsLong() - sinceNanos, minNanos, maxNanos);
  }

  private boolean isBefore(long endNanos) {
    return clock.getAsLong() - endNanos < 0;
  }

  /// Netty runs a timer after it has polled the sockets, and a plain task before.
  private void afterPoll(Runnable step) {
    if (loop == null) {
      step.run();
    } else {
      var _ = loop.schedule(step, 1, TimeUnit.NANOSECONDS);
    }
  }

  private void executeOnLoop(Runnable step) {
    if (loop == null) {
      step.run();
      return;
    }
    try {
      loop.execute(step);
    } catch (RejectedExecutionException portClosed) {
      // The calls have ended with their connections, so nobody waits for their tasks.
      tasks.clear();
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
