package dev.etcdj.server.admission;

import dev.etcdj.core.refusal.RefusalReason;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Starts threads for calls. At the operating system's limit on threads the JVM throws an
/// `OutOfMemoryError`, which would drop the call without a status or a log line.
public final class WorkerThreads {

  private static final Logger LOG = LoggerFactory.getLogger(WorkerThreads.class);

  private WorkerThreads() {}

  /// Runs `work` on a new thread, or throws the refusal of a maintenance call.
  public static void start(String name, Runnable work) {
    if (!tryStart(name, work)) {
      throw RefusalReason.MAINTENANCE.exception();
    }
  }

  /// @return false, after logging the cause, if the operating system gives no thread
  public static boolean tryStart(String name, Runnable work) {
    try {
      Thread.ofPlatform().daemon().name(name).start(work);
      return true;
    } catch (OutOfMemoryError noThread) {
      logFailure(name, noThread);
      return false;
    }
  }

  /// Tells the operator that the thread `name` could not start, and what to do.
  public static void logFailure(String name, OutOfMemoryError cause) {
    LOG.atError()
        .addKeyValue("thread", name)
        .addKeyValue("error", cause.getMessage())
        .log("cannot start a thread; raise the pids limit, TasksMax or ulimit -u");
  }
}
