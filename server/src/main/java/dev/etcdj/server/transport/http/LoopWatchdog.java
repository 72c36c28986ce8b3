package dev.etcdj.server.transport.http;

import io.netty.util.concurrent.SingleThreadEventExecutor;
import io.netty.util.concurrent.ThreadProperties;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects event loops that make no progress, and logs their stacks.
///
/// Its own thread gives each loop a task at every check. A loop is stalled when that task has not
/// run [#MAX_MISSED_CHECKS] checks later. It counts checks instead of reading a clock, so that a
/// pause of the whole process is not taken for a stall.
final class LoopWatchdog implements AutoCloseable {
  /// A loop is stalled after ten seconds, twice the time after which peers give up on it.
  static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

  static final int MAX_MISSED_CHECKS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(LoopWatchdog.class);

  private final List<WatchedLoop> loops;
  private final CountDownLatch closed = new CountDownLatch(1);

  LoopWatchdog(List<SingleThreadEventExecutor> loops) {
    this.loops = loops.stream().map(WatchedLoop::new).toList();
  }

  void start(String threadName, Duration interval) {
    Thread.ofPlatform().name(threadName).daemon().start(() -> run(interval));
  }

  private void run(Duration interval) {
    try {
      while (!closed.await(interval.toNanos(), TimeUnit.NANOSECONDS)) {
        check();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Checks every loop once. One thread at a time.
  void check() {
    loops.forEach(WatchedLoop::check);
  }

  /// The thread name of a loop that is stalled; null when none is. Any thread.
  @Nullable String stalledLoop() {
    for (WatchedLoop loop : loops) {
      String name = loop.stalledThread;
      if (name != null) {
        return name;
      }
    }
    return null;
  }

  @Override
  public void close() {
    closed.countDown();
  }

  private static final class WatchedLoop {
    private final SingleThreadEventExecutor loop;
    private int missedChecks;

    // Set by the watchdog, cleared by the loop.
    private volatile boolean taskPending;

    // Written by the watchdog, read by the health endpoints.
    private volatile @Nullable String stalledThread;

    WatchedLoop(SingleThreadEventExecutor loop) {
      this.loop = loop;
    }

    void check() {
      if (taskPending) {
        if (++missedChecks == MAX_MISSED_CHECKS) {
          reportStall();
        }
        return;
      }
      missedChecks = 0;
      String recovered = stalledThread;
      if (recovered != null) {
        stalledThread = null;
        LOG.atInfo().addKeyValue("thread", recovered).log("event loop makes progress again");
      }
      taskPending = true;
      try {
        loop.execute(() -> taskPending = false);
      } catch (RejectedExecutionException shutDown) {
        // EventLoops.whenLost reports a loop that has ended.
        taskPending = false;
      }
    }

    private void reportStall() {
      ThreadProperties thread = loop.threadProperties();
      // Set before logging, because the stalled loop may hold a lock of the logger.
      stalledThread = thread.name();
      LOG.atError()
          .addKeyValue("thread", thread.name())
          .addKeyValue("state", thread.state())
          .addKeyValue(
              "stack",
              Arrays.stream(thread.stackTrace())
                  .map(StackTraceElement::toString)
                  .collect(Collectors.joining("\n")))
          .log("event loop makes no progress");
    }
  }
}
