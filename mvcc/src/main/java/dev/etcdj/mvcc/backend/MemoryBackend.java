package dev.etcdj.mvcc.backend;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntUnaryOperator;

/// The in-memory twin of [LmdbBackend], with the same memtables and commits. Members in memory, the
/// simulation and unit tests use it.
///
/// A publish that finds both memtables full commits the frozen one itself, because a simulation has
/// one thread only and no other would do it. While the backend is full that cannot
/// succeed, so the publish fails: the caller should have asked [#hasRoom].
public final class MemoryBackend extends BatchedBackend {
  /// Stands for the disk below the backend. The thread that commits calls it.
  @FunctionalInterface
  public interface Device {
    Device UNLIMITED = () -> Long.MAX_VALUE;

    /// The size to which the store can grow. Any thread may ask.
    long capacityBytes();

    /// Runs `write`, which makes a commit durable.
    ///
    /// @return false if it was not run, because the disk is full
    /// @throws IOException if it is unknown whether it was run
    default boolean commit(Runnable write) throws IOException {
      write.run();
      return true;
    }
  }

  private final MemoryEngine engine;

  /// An empty backend that stores values as they are, as format 2 does.
  public MemoryBackend(BackendOptions options) {
    this(options, Device.UNLIMITED);
  }

  public MemoryBackend(BackendOptions options, Device device) {
    this(new MemoryEngine(device), options);
  }

  MemoryBackend(MemoryEngine engine, BackendOptions options) {
    super(engine, options);
    this.engine = engine;
  }

  /// Makes [#defragment] convert the rows to format 3, as it does on disk. Call it before other
  /// threads have this backend.
  public void convertOnDefragmentation() {
    engine.convertOnDefragmentation();
  }

  /// Closes this backend without a commit, and returns a new one with its durable contents.
  public MemoryBackend reopen(BackendOptions options) {
    return reopen(options, Device.UNLIMITED, _ -> 0);
  }

  /// Does the same, and first completes commits that were pending.
  ///
  /// @param completed gets the number of pending memtables, and returns how many of them to commit
  public MemoryBackend reopen(BackendOptions options, Device device, IntUnaryOperator completed) {
    List<Memtable> memtables = uncommitted();
    abandon();
    MemoryEngine left = engine.copy(device);
    for (Memtable memtable : memtables.subList(0, completed.applyAsInt(memtables.size()))) {
      left.commit(memtable);
    }
    return new MemoryBackend(left, options);
  }

  @Override
  void awaitRoom(ReentrantLock held, Condition changed) {
    held.unlock();
    try {
      if (!doWork() && !hasRoom()) {
        throw new IllegalStateException(
            "publish while two memtables are full and no commit can end");
      }
    } finally {
      held.lock();
    }
  }
}
