package dev.etcdj.mvcc.backend;

import dev.etcdj.proto.check.StorageException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The in-memory twin of [LmdbBackend] for simulations and unit tests: the same memtables, the same
/// commits, the same losses, and faults on demand.
///
/// A publish that finds both memtables full commits the frozen one itself, because a simulation has
/// one thread only and no other would do it. While the backend is stalled or full that cannot
/// succeed, so the publish fails: the caller should have asked [#hasRoom].
public final class MemoryBackend extends BatchedBackend {
  private final MemoryEngine engine;

  /// Set by the test; read by the thread of doWork.
  private volatile boolean stalled;

  /// An empty backend that stores values as they are, as format 2 does.
  public MemoryBackend(BackendOptions options) {
    this(new MemoryEngine(), options);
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

  /// While true, no commit makes progress: a disk that hangs.
  public void stall(boolean hang) {
    stalled = hang;
  }

  /// Commits that would need more than this find no room; [Long#MAX_VALUE] at first.
  public void capacityBytes(long bytes) {
    engine.capacityBytes(bytes);
  }

  /// Makes the next commit fail for good, as a failed sync does.
  public void failNextCommit() {
    engine.fault(new StorageException(Path.of("memory"), -1, "injected fault"));
  }

  /// Ends this backend without committing; what had been durable is in the one returned. With
  /// `random`, so may be what was frozen, and all of it and what was published since: a commit in
  /// flight happened or did not.
  public MemoryBackend crash(BackendOptions options, @Nullable RandomGenerator random) {
    List<Memtable> memtables = uncommitted();
    abandon();
    MemoryEngine left = engine.copy();
    int survivors = random == null ? 0 : random.nextInt(memtables.size() + 1);
    for (Memtable memtable : memtables.subList(0, survivors)) {
      left.commit(memtable);
    }
    return new MemoryBackend(left, options);
  }

  @Override
  public boolean doWork() {
    return !stalled && super.doWork();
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
