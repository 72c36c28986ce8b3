package dev.etcdj.mvcc.backend;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.check.StorageException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The memtables above an [Engine]: what both backends share, so that they cannot differ in it.
///
/// Any thread publishes and reads; the backend's thread alone commits. Lock order: `committing`,
/// then `lock`. Readers take neither.
abstract sealed class BatchedBackend implements Backend permits LmdbBackend, MemoryBackend {

  /// What readers see; replaced as a whole by each write batch and each commit.
  ///
  /// @param active the memtable that fills, [Memtable#EMPTY] by identity when it holds no write
  ///   batch
  /// @param frozen the memtable that waits for the disk, or is on its way there
  /// @param disk the durable state below them; the engine may be one commit (`frozen`) ahead
  private record State(
      Memtable active, @Nullable Memtable frozen, Engine engine, Engine.DurableState disk) {
    long usedBytes() {
      return disk.usedBytes() + active.bytes + (frozen == null ? 0 : frozen.bytes);
    }
  }

  /// How often a defragmentation checks whether the last readers have left the old file.
  private static final int READER_POLLS = 200;

  private static final long READER_POLL_NANOS = 1_000_000;

  private record Waiter(long position, CompletableFuture<Void> durable) {}

  private final BackendOptions options;
  private final BackgroundPacer pacer;

  /// Held through a commit, so that [#close] cannot pull the engine from under it.
  /// Fair, so that commits get their turn between the slices of a defragmentation.
  private final ReentrantLock committing = new ReentrantLock(true);

  /// The defragmentation that is under way; touched under `committing`.
  private @Nullable Rewrite rewrite;

  /// Held for the length of one write batch at most.
  private final ReentrantLock lock = new ReentrantLock();

  private final Condition room = lock.newCondition();

  @GuardedBy("lock")
  private MemtableBuilder filling = new MemtableBuilder();

  /// As of the last commit. Written under `lock`; read by whoever checks a delete.
  private volatile DiskBudget budget;

  @GuardedBy("lock")
  private long activeSinceNanos;

  @GuardedBy("lock")
  private long published;

  /// When the active memtable became full behind a frozen one.
  @GuardedBy("lock")
  private long fullSinceNanos;

  @GuardedBy("lock")
  private long forced;

  /// When a commit is tried again, or a nearly full disk is measured again.
  @GuardedBy("lock")
  private long retryNanos;

  @GuardedBy("lock")
  private final ArrayDeque<Waiter> waiters = new ArrayDeque<>();

  /// Written under `lock`; read by any reader.
  private volatile State state;

  /// Written under `lock`; read by anyone who asks. Invariant: durable ≤ frozen ≤ published.
  volatile long durable;

  /// Why the last commit found no room, null when it succeeded. Set under `lock`; read by whoever
  /// asks for the space.
  private volatile BackendSpace.@Nullable Shortage noRoom;

  /// Set while `budget` shows only the reserve. Written under `lock`; read as `noRoom` is.
  private volatile BackendSpace.@Nullable Shortage nearlyFull;

  /// Set under `lock`, once; read by any thread. Nothing is published or committed after it.
  private volatile @Nullable StorageException failure;

  /// Set under `lock`, once; read by readers.
  private volatile boolean closed;

  /// Set by the thread that defragments; read by whoever asks.
  private volatile boolean defragmenting;

  BatchedBackend(Engine engine, BackendOptions options) {
    this.options = options;
    this.pacer = new BackgroundPacer(options.nanoClock());
    engine.whenDamaged(options.listener()::failed);
    this.budget = engine.budget();
    this.state = new State(Memtable.EMPTY, null, engine, engine.durableState());
    this.nearlyFull = budget.shortage(state.disk);
    this.retryNanos = nearlyFull == null ? 0 : options.nanoClock().getAsLong();
  }

  @Override
  public final WriteBatch begin() {
    return new WriteBatch(this);
  }

  @Override
  public final void offerCompressed(byte[] value, CompressedRow compressed) {
    state.engine.offerCompressed(value, compressed);
  }

  @Override
  public final ReadView read() {
    while (true) {
      checkOpen();
      State seen = state;
      long id = seen.disk.id();
      Memtable frozen = seen.frozen;
      Engine.Snapshot snapshot = seen.engine.read(id, frozen == null ? id : id + 1);
      if (snapshot != null) {
        return new MergedView(seen.active, frozen, snapshot);
      }
    }
  }

  /// See [WriteBatch#publish].
  ///
  /// @throws StorageException when the backend has failed or is closed
  final long publish(WriteBatch writes) {
    boolean tellRunner;
    long position;
    lock.lock();
    try {
      while (!hasRoom() && noRoom == null) {
        awaitRoom(lock, room);
      }
      checkUsable();
      boolean first = state.active == Memtable.EMPTY;
      if (first) {
        activeSinceNanos = options.nanoClock().getAsLong();
      }
      writes.forEach(filling);
      filling.entryBytes += writes.entryBytes;
      position = ++published;
      Memtable view = filling.view(position);
      boolean freeze = isActiveFull() && state.frozen == null;
      if (!freeze && isActiveFull()) {
        fullSinceNanos = options.nanoClock().getAsLong();
      }
      state =
          freeze
              ? new State(nextMemtable(), view, state.engine, state.disk)
              : new State(view, state.frozen, state.engine, state.disk);
      tellRunner = first || freeze;
    } finally {
      lock.unlock();
    }
    if (tellRunner) {
      options.wake().run();
    }
    return position;
  }

  /// Waits, with `lock` held, until [#hasRoom] may have changed.
  void awaitRoom(ReentrantLock held, Condition changed) {
    changed.awaitUninterruptibly();
  }

  @GuardedBy("lock")
  private Memtable nextMemtable() {
    filling = new MemtableBuilder();
    return Memtable.EMPTY;
  }

  @GuardedBy("lock")
  private boolean isActiveFull() {
    // While a commit waits for space, the member goes on applying for as long as memory allows.
    return (noRoom == null && budget.isFull(filling))
        || filling.operations() >= options.batchOperations()
        || Math.max(filling.bytes(), filling.entryBytes) >= options.batchBytes();
  }

  @Override
  public final boolean hasRoom() {
    lock.lock();
    try {
      return !isActiveFull() || state.frozen == null || failure != null || closed;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public final long removalsLeft() {
    return state.engine.budget().removalsLeft(state.active);
  }

  @Override
  public final long tombstoneBytesLeft(long wantedBytes) {
    State seen = state;
    Memtable frozen = seen.frozen == null ? Memtable.EMPTY : seen.frozen;
    long left = budget.tombstoneBytesLeft(frozen, seen.active, seen.disk);
    return left >= wantedBytes && wantedBytes < DiskBudget.SMALL_DELETE_BYTES && noRoom == null
        ? left
        : seen.engine.budget().tombstoneBytesLeft(frozen, seen.active, seen.disk);
  }

  @Override
  public final boolean isCommitting() {
    return state.frozen != null;
  }

  @Override
  public final long commitProgress() {
    return state.engine.commitProgress();
  }

  @Override
  public final long stallNanos() {
    lock.lock();
    try {
      return hasRoom() ? 0 : options.nanoClock().getAsLong() - fullSinceNanos;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public final CompletableFuture<Void> commit() {
    lock.lock();
    try {
      if (failure != null) {
        return CompletableFuture.failedFuture(failure);
      }
      if (durable == published) {
        return CompletableFuture.completedFuture(null);
      }
      checkUsable();
      CompletableFuture<Void> done = new CompletableFuture<>();
      waiters.add(new Waiter(published, done));
      forced = published;
      return done;
    } finally {
      lock.unlock();
      options.wake().run();
    }
  }

  @Override
  public final BackendSpace space() {
    State seen = state;
    BackendSpace.Shortage stopped = noRoom;
    BackendSpace.Shortage shortage = stopped != null ? stopped : nearlyFull;
    long used = seen.usedBytes();
    Engine engine = seen.engine;
    if (shortage == null && used > engine.comfortableBytes()) {
      shortage =
          new BackendSpace.Shortage(
              BackendSpace.Kind.MAP_NEARLY_FULL,
              used + " bytes in use or pending, the map has " + engine.capacityBytes());
    }
    return new BackendSpace(
        engine.capacityBytes(), fileBytes(seen), seen.disk.usedBytes(), shortage);
  }

  @Override
  public final long sizeBytes() {
    return fileBytes(state);
  }

  @Override
  public final int openViews() {
    return state.engine.openSnapshots();
  }

  private static long fileBytes(State seen) {
    return Math.max(seen.disk.fileBytes(), seen.usedBytes());
  }

  @Override
  public final long sizeInUseBytes() {
    return state.disk.usedBytes();
  }

  @Override
  public final long logicalSizeBytes() {
    Engine.DurableState disk = state.disk;
    return disk.usedBytes() + disk.savedBytes();
  }

  /// The format in which rows are stored now.
  public final StoreFormat format() {
    return state.engine.format();
  }

  @Override
  public final long nanosUntilDue() {
    lock.lock();
    try {
      return nanosUntilDue(options.nanoClock().getAsLong());
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private long nanosUntilDue(long now) {
    if (failure != null || closed) {
      return Long.MAX_VALUE;
    }
    if (state.frozen != null) {
      return noRoom != null ? Math.max(0, retryNanos - now) : 0;
    }
    if (state.active == Memtable.EMPTY) {
      // No commit would notice that somebody has freed space.
      return nearlyFull != null ? Math.max(0, retryNanos - now) : Long.MAX_VALUE;
    }
    return forced > durable
        ? 0
        : Math.max(0, activeSinceNanos + options.batchIntervalNanos() - now);
  }

  @Override
  public boolean doWork() {
    committing.lock();
    try {
      if (nanosUntilDue() > 0) {
        return false;
      }
      Memtable due = freezeWithLock();
      if (due != null) {
        return commit(due);
      }
      if (measureDisk()) {
        options.listener().spaceChanged(space());
      }
      return false;
    } catch (StorageException broken) {
      fail(broken);
      return true;
    } finally {
      committing.unlock();
    }
  }

  /// Asks the disk for its free space. Under `committing`.
  ///
  /// @return whether the disk has become nearly full, or has ceased to be
  private boolean measureDisk() {
    Engine engine = state.engine;
    DiskBudget left = engine.budget();
    BackendSpace.Shortage found = left.shortage(engine.durableState());
    lock.lock();
    try {
      boolean changed = (found == null) != (nearlyFull == null);
      budget = left;
      nearlyFull = found;
      retryNanos = options.nanoClock().getAsLong() + options.retryNanos();
      return changed;
    } finally {
      lock.unlock();
    }
  }

  private @Nullable Memtable freezeWithLock() {
    lock.lock();
    try {
      return freeze();
    } finally {
      lock.unlock();
    }
  }

  /// The frozen memtable, freezing the active one if there is none.
  @GuardedBy("lock")
  private @Nullable Memtable freeze() {
    if (state.frozen == null && state.active != Memtable.EMPTY) {
      Memtable frozen = state.active;
      state = new State(nextMemtable(), frozen, state.engine, state.disk);
    }
    return state.frozen;
  }

  /// Writes the frozen memtable. Without `lock`, so that write batches are published meanwhile.
  private boolean commit(Memtable frozen) {
    try {
      switch (state.engine.commit(frozen)) {
        case Engine.Committed(Engine.DurableState disk, CommitTimes times) -> {
          if (rewrite != null) {
            rewrite.committed(frozen);
          }
          committed(frozen, disk);
          options.listener().committed(times);
        }
        case Engine.NoRoom(BackendSpace.Shortage shortage) -> foundNoRoom(shortage);
      }
    } catch (StorageException broken) {
      fail(broken);
    } catch (Error broken) {
      // Whoever waits for this commit would wait for ever.
      fail(new StorageException(state.engine.file(), -1, "a commit was cut off", broken));
      throw broken;
    }
    return true;
  }

  private void committed(Memtable frozen, Engine.DurableState disk) {
    boolean spaceChanged = measureDisk();
    List<Waiter> reached = new ArrayList<>();
    lock.lock();
    try {
      spaceChanged |= noRoom != null;
      noRoom = null;
      durable = frozen.position;
      state = new State(state.active, null, state.engine, disk);
      if (isActiveFull()) {
        freeze();
      }
      for (Waiter first = waiters.peek();
          first != null && first.position <= durable;
          first = waiters.peek()) {
        reached.add(waiters.remove());
      }
      room.signalAll();
    } finally {
      lock.unlock();
    }
    if (spaceChanged) {
      options.listener().spaceChanged(space());
    }
    reached.forEach(waiter -> waiter.durable.complete(null));
  }

  private void foundNoRoom(BackendSpace.Shortage shortage) {
    boolean changed;
    lock.lock();
    try {
      BackendSpace.Shortage before = noRoom;
      changed = before == null || before.kind() != shortage.kind();
      noRoom = shortage;
      retryNanos = options.nanoClock().getAsLong() + options.retryNanos();
      room.signalAll();
    } finally {
      lock.unlock();
    }
    if (changed) {
      options.listener().spaceChanged(space());
    }
  }

  private void fail(StorageException broken) {
    List<Waiter> lost;
    lock.lock();
    try {
      failure = broken;
      lost = new ArrayList<>(waiters);
      waiters.clear();
      room.signalAll();
    } finally {
      lock.unlock();
    }
    lost.forEach(waiter -> waiter.durable.completeExceptionally(broken));
    options.listener().failed(broken);
  }

  private void checkUsable() {
    if (failure != null) {
      throw new StorageException(failure.file(), failure.offset(), "backend has failed", failure);
    }
    checkOpen();
  }

  private void checkOpen() {
    if (closed) {
      throw StorageException.closed(state.engine.file());
    }
  }

  @Override
  public final BackgroundPacer pacer() {
    return pacer;
  }

  @Override
  public final boolean isDefragmenting() {
    return defragmenting;
  }

  @Override
  public final void defragment() {
    Engine before;
    HeldFile old;
    committing.lock();
    try {
      checkUsable();
      if (defragmenting) {
        throw new IllegalStateException("one defragmentation at a time");
      }
      before = state.engine;
      old = replace(before);
    } finally {
      committing.unlock();
    }
    if (old != null) {
      for (int i = 0; i < READER_POLLS && !before.isReleased(); i++) {
        LockSupport.parkNanos(READER_POLL_NANOS);
      }
      old.free();
    }
    options.wake().run();
    options.listener().spaceChanged(space());
  }

  /// @return the file that was replaced, where it is worth freeing step by step
  private @Nullable HeldFile replace(Engine before) {
    Engine compact = before.successor();
    if (compact.equals(before)) {
      use(compact);
      return null;
    }
    HeldFile old = null;
    defragmenting = true;
    try {
      copy(new Rewrite(before, compact));
      old = HeldFile.open(before.file());
      compact.takePlace();
      rewrite = null;
    } catch (StorageException broken) {
      if (compact.inPlace()) {
        fail(broken);
      }
      if (old != null) {
        old.close();
      }
      throw broken;
    } finally {
      giveUpRewrite();
      defragmenting = false;
    }
    use(compact);
    before.close();
    return old;
  }

  /// Lets go of `committing` between the slices.
  private void copy(Rewrite begun) {
    rewrite = begun;
    BackgroundPacer.Job job = pacer.newJob();
    while (!begun.copySlice()) {
      committing.unlock();
      try {
        job.pause();
      } finally {
        committing.lock();
      }
      checkUsable();
    }
  }

  private void giveUpRewrite() {
    if (rewrite != null) {
      rewrite.target().close();
      rewrite = null;
    }
  }

  private void use(Engine engine) {
    engine.whenDamaged(options.listener()::failed);
    lock.lock();
    try {
      state = new State(state.active, state.frozen, engine, engine.durableState());
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    committing.lock();
    try {
      if (closed) {
        return;
      }
      giveUpRewrite();
      commitRest();
      abandon();
    } finally {
      committing.unlock();
    }
  }

  private void commitRest() {
    while (failure == null) {
      Memtable rest = freezeWithLock();
      if (rest == null) {
        return;
      }
      commit(rest);
      if (noRoom != null) {
        return;
      }
    }
  }

  /// Ends everything without committing.
  final void abandon() {
    List<Waiter> lost;
    lock.lock();
    try {
      closed = true;
      lost = new ArrayList<>(waiters);
      waiters.clear();
      room.signalAll();
    } finally {
      lock.unlock();
    }
    state.engine.close();
    StorageException reason =
        new StorageException(state.engine.file(), -1, "backend closed before the commit");
    lost.forEach(waiter -> waiter.durable.completeExceptionally(reason));
  }

  /// What a crash now could leave: memtables in order, each later one less likely to be there.
  final List<Memtable> uncommitted() {
    State seen = state;
    List<Memtable> memtables = new ArrayList<>();
    if (seen.frozen != null) {
      memtables.add(seen.frozen);
    }
    if (seen.active != Memtable.EMPTY) {
      memtables.add(seen.active);
    }
    return memtables;
  }
}
