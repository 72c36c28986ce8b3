package dev.etcdj.server.durable.defrag;

import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.text.ByteSizes;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gives the disk back what the store no longer uses (MAINT-1..7). Any thread; one run at a time.
public final class Defragmentation {
  private static final Logger LOG = LoggerFactory.getLogger(Defragmentation.class);

  private final Backend backend;
  private final Path store;
  private final LongSupplier nanoClock;
  private final Listener listener;
  private final ReentrantLock running = new ReentrantLock();

  private final AtomicLong begunRuns = new AtomicLong();

  /// The number of the last run that succeeded. Written under the lock.
  private volatile long succeededRun;

  /// Is told of each run, on its thread.
  public interface Listener {
    /// Is told nothing.
    Listener NONE = new Listener() {};

    default void began() {}

    /// Whatever came of it.
    default void ended() {}

    /// It has succeeded.
    default void took(long nanos) {}
  }

  /// @param store where it lies, for messages
  public Defragmentation(Backend backend, Path store, LongSupplier nanoClock, Listener listener) {
    this.backend = backend;
    this.store = store;
    this.nanoClock = nanoClock;
    this.listener = listener;
  }

  /// Rewrites the store, after a run that is under way. Blocks for as long as it is large.
  ///
  /// @throws StorageException when there is no room for a second copy, or it cannot be written
  public void run() {
    running.lock();
    try {
      long number = begunRuns.incrementAndGet();
      listener.began();
      rewrite();
      succeededRun = number;
    } catch (StorageException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("failed to defragment");
      throw e;
    } finally {
      listener.ended();
      running.unlock();
    }
  }

  /// Returns a task that calls [#run], unless a run that began after this request has succeeded.
  /// So all requests that arrive during one run share the next.
  public Runnable request() {
    long begun = begunRuns.get();
    return () -> {
      if (succeededRun <= begun) {
        run();
      }
    };
  }

  /// As [#run], unless a run is under way. A failure is only logged.
  public void attempt() {
    try {
      if (!running.isLocked()) {
        run();
      }
    } catch (StorageException logged) {
      // If the store cannot be used any more, its next use says so.
    }
  }

  private void rewrite() {
    long began = nanoClock.getAsLong();
    long before = backend.sizeBytes();
    long inUseBefore = backend.sizeInUseBytes();
    LOG.atInfo()
        .addKeyValue("path", store)
        .addKeyValue("current-db-size-bytes", before)
        .addKeyValue("current-db-size", ByteSizes.format(before))
        .addKeyValue("current-db-size-in-use-bytes", backend.sizeInUseBytes())
        .addKeyValue("current-db-size-in-use", ByteSizes.format(backend.sizeInUseBytes()))
        .log("defragmenting");
    backend.defragment();
    long nanos = nanoClock.getAsLong() - began;
    listener.took(nanos);
    LOG.atInfo()
        .addKeyValue("path", store)
        .addKeyValue("current-db-size-bytes-diff", backend.sizeBytes() - before)
        .addKeyValue("current-db-size-bytes", backend.sizeBytes())
        .addKeyValue("current-db-size", ByteSizes.format(backend.sizeBytes()))
        .addKeyValue("current-db-size-in-use-bytes-diff", backend.sizeInUseBytes() - inUseBefore)
        .addKeyValue("current-db-size-in-use-bytes", backend.sizeInUseBytes())
        .addKeyValue("current-db-size-in-use", ByteSizes.format(backend.sizeInUseBytes()))
        .addKeyValue("took", nanos / 1_000_000 + "ms")
        .log("finished defragmenting directory");
  }

  /// Rewrites the store if that gives back `thresholdBytes` or more (MAINT-8); 0: never. When that
  /// fails, the log says so, and the store is used as it is: a member must not stay away for want
  /// of a second copy's room.
  public void runIfWorthwhile(long thresholdBytes) {
    if (thresholdBytes == 0) {
      return;
    }
    if (backend.sizeBytes() - backend.sizeInUseBytes() >= thresholdBytes) {
      attempt();
      return;
    }
    LOG.atInfo()
        .addKeyValue("current-db-size-bytes", backend.sizeBytes())
        .addKeyValue("current-db-size", ByteSizes.format(backend.sizeBytes()))
        .addKeyValue("current-db-size-in-use-bytes", backend.sizeInUseBytes())
        .addKeyValue("current-db-size-in-use", ByteSizes.format(backend.sizeInUseBytes()))
        .addKeyValue("bootstrap-defrag-threshold-bytes", thresholdBytes)
        .addKeyValue("bootstrap-defrag-threshold", ByteSizes.format(thresholdBytes))
        .log("Skipping defragmentation");
  }
}
