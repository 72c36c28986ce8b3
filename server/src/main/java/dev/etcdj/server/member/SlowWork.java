package dev.etcdj.server.member;

import dev.etcdj.server.admission.WorkerThreads;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Threads for what would hold up event loops and the apply loop. Full queues refuse.
final class SlowWork implements AutoCloseable {
  /// bcrypt has half of the processors at most. The launcher
  /// sets the property under a low limit on threads.
  private static final int PASSWORD_THREADS =
      Math.clamp(
          Runtime.getRuntime().availableProcessors() / 2,
          1,
          Integer.getInteger("etcdj.maxPasswordThreads", Integer.MAX_VALUE));

  /// Big reads at once: half of the processors, so that puts have the others.
  private static final int READERS =
      Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, 4);

  private static final int MAX_WAITING_PASSWORDS = 1_024;
  private static final int MAX_WAITING_READS = 16;
  private static final int MAX_WAITING_REPORTS = 64;
  private static final int MAX_WAITING_LINES = 128;

  private final ThreadPoolExecutor bigReads = pool("big-reads-", READERS, MAX_WAITING_READS);
  private final ThreadPoolExecutor passwords =
      pool("passwords-", PASSWORD_THREADS, MAX_WAITING_PASSWORDS);
  private final ThreadPoolExecutor reports = pool("reports-", 1, MAX_WAITING_REPORTS);
  private final ThreadPoolExecutor scans = pool("report-scans-", 1, MAX_WAITING_REPORTS);
  private final ThreadPoolExecutor slowLog = pool("slow-log-", 1, MAX_WAITING_LINES);
  private final ThreadPoolExecutor historyFile = pool("history-file-", 1, 1);

  private static ThreadPoolExecutor pool(String name, int threads, int waiting) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(waiting),
            Thread.ofPlatform().daemon().name(name, 0).factory()) {
          @Override
          public void execute(Runnable task) {
            try {
              super.execute(task);
            } catch (OutOfMemoryError noThread) {
              WorkerThreads.logFailure(name + getPoolSize(), noThread);
              throw new RejectedExecutionException(noThread);
            }
          }
        };
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /// Runs reads of large ranges.
  Executor bigReads() {
    return bigReads;
  }

  /// Runs bcrypt.
  Executor passwords() {
    return passwords;
  }

  /// Builds the responses of `Inspect` that take a few milliseconds, and samples the history.
  Executor reports() {
    return reports;
  }

  /// Builds the responses of `Inspect` whose cost grows with the store, so that they do not delay
  /// the others.
  Executor reportScans() {
    return scans;
  }

  /// Writes the lines of the slow log.
  Executor slowLog() {
    return slowLog;
  }

  /// Reads and writes the history's file.
  Executor historyFile() {
    return historyFile;
  }

  /// Lets the reads that were begun come to their end, and gives up on passwords.
  @Override
  public void close() {
    bigReads.shutdown();
    slowLog.shutdown();
    passwords.shutdownNow();
    reports.shutdownNow();
    scans.shutdownNow();
    historyFile.shutdown(); // an interrupt would wait for a write that hangs
  }
}
