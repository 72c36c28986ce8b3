package dev.etcdj.mvcc.backend;

import dev.etcdj.proto.check.StorageException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.LmdbException;
import org.lmdbjava.LmdbNativeException;

/// LMDB below the memtables. Commits on the backend's thread, reads on any.
final class LmdbEngine implements Engine {
  /// The system's words for a full disk, and for a user's full share of it.
  private static final int ENOSPC = 28;

  private static final int EDQUOT = 122;

  private final Path file;
  private final LmdbFile lmdb;
  private final ReaderPool readers;
  private final LmdbWriter writer;

  private final LongSupplier nanoClock;

  /// One for the engine, one for each view that is open; the environment goes with the last.
  private final AtomicInteger pins = new AtomicInteger(1);

  /// Written by the committer; read by readers that are given back, to tell old from new.
  private volatile DurableState durableState;

  /// Of the committer: up to where written pages were given back, and what was written since.
  private long givenBackAddress;

  private long writtenBytes;

  /// Read by the thread that defragments.
  private volatile boolean released;

  private LmdbEngine(LmdbFile lmdb, LongSupplier nanoClock) {
    this.file = lmdb.file();
    this.lmdb = lmdb;
    this.readers = new ReaderPool();
    this.nanoClock = nanoClock;
    this.writer = new LmdbWriter(lmdb, nanoClock);
    this.durableState = measure();
  }

  static LmdbEngine open(Path directory, LmdbOptions options, LongSupplier nanoClock) {
    return over(LmdbFile.open(directory, options), nanoClock);
  }

  /// Closes `lmdb` when it cannot be used.
  private static LmdbEngine over(LmdbFile lmdb, LongSupplier nanoClock) {
    try {
      return new LmdbEngine(lmdb, nanoClock);
    } catch (RuntimeException e) {
      lmdb.close();
      throw e;
    }
  }

  @Override
  public void whenDamaged(Consumer<StorageException> listener) {
    lmdb.whenDamaged(listener);
  }

  @Override
  public DiskBudget budget() {
    return new DiskBudget(usableBytes(), (long) writer.pagesPerEdit() * lmdb.pageBytes());
  }

  @Override
  public Outcome commit(Memtable memtable) {
    DiskBudget budget = budget();
    long needed = budget.neededBytes(memtable, durableState);
    if (budget.freeBytes() < needed) {
      // LMDB reports a short write as EIO, which cannot be told from a broken disk: do not try.
      return new NoRoom(budget.shortage(BackendSpace.Kind.DISK_FULL, needed));
    }

    CommitTimes times;
    try {
      times = LmdbFile.repeatIfInterrupted(() -> writer.commit(memtable));
    } catch (LmdbException | IllegalArgumentException e) { // the latter: a code it has no name for
      BackendSpace.Kind full = whatIsFull(e);
      if (full != null) {
        return new NoRoom(full, e.toString());
      }
      throw failure("cannot commit", e);
    }
    writtenBytes += memtable.bytes;
    DurableState now = measure();
    durableState = now;

    readers.idleBelow(now.id());
    return new Committed(now, times);
  }

  private static BackendSpace.@Nullable Kind whatIsFull(RuntimeException e) {
    if (e instanceof Env.MapFullException) {
      return BackendSpace.Kind.MAP_FULL;
    }
    boolean noSpace =
        e instanceof LmdbNativeException known
            && (known.getResultCode() == ENOSPC || known.getResultCode() == EDQUOT);
    return noSpace ? BackendSpace.Kind.DISK_FULL : null;
  }

  private long usableBytes() {
    var disk = file.toFile(); // Files.getFileStore needs /proc/mounts
    long usable = disk.getUsableSpace();
    if (usable == 0 && !disk.exists()) {
      throw new StorageException(file, -1, "cannot ask the disk for its room");
    }
    // A file system without a size, such as ramfs, reports 0 free bytes but is never full.
    return usable == 0 && disk.getTotalSpace() == 0 ? Long.MAX_VALUE : usable;
  }

  /// Reads the newest state and what it takes: all pages but the free ones.
  private DurableState measure() {
    LmdbReader reader = reader(Long.MAX_VALUE);
    try {
      if (writtenBytes >= WalkedPages.BATCH_BYTES) {
        giveBackUpTo(reader.lastRowAddress());
      }
      long pageBytes = lmdb.pageBytes();
      long used = lmdb.pagesUsed(reader.txn());
      return new DurableState(
          reader.id(),
          lmdb.pagesEverUsed() * pageBytes,
          used * pageBytes,
          lmdb.savedBytes(reader.txn()));
    } catch (LmdbException e) {
      throw failure("cannot be measured", e);
    } finally {
      reader.idle();
      readers.give(reader);
    }
  }

  /// Each commit reads the last pages of the one before, and the system maps their neighbours with
  /// them. The process would grow with the file, though nobody reads a row.
  private void giveBackUpTo(long address) {
    if (givenBackAddress != 0) {
      WalkedPages.giveBack(givenBackAddress, address);
    }
    givenBackAddress = Math.max(givenBackAddress, address);
    writtenBytes = 0;
  }

  /// A reader from the pool, on its snapshot if that is not below `lowestId`, else on the newest.
  private LmdbReader reader(long lowestId) {
    LmdbReader reader = readers.take();
    if (reader == null) {
      return new LmdbReader(this, lmdb);
    }
    if (reader.id() < lowestId) {
      try {
        reader.renew();
      } catch (StorageException e) {
        reader.end();
        throw e;
      }
    }
    return reader;
  }

  @Override
  public @Nullable Snapshot read(long lowestId, long highestId) {
    if (!pin()) {
      return null;
    }
    LmdbReader reader = null;
    try {
      reader = reader(lowestId);
    } finally {
      if (reader == null) {
        unpin(); // whatever was thrown: a reader needs memory, too
      }
    }
    if (reader.id() >= lowestId && reader.id() <= highestId) {
      return reader;
    }
    release(reader);
    return null;
  }

  @Override
  public int openSnapshots() {
    return Math.max(0, pins.get() - 1);
  }

  /// Keeps the environment open until [#unpin], unless it is closed already.
  private boolean pin() {
    int held;
    do {
      held = pins.get();
      if (held == 0) {
        return false;
      }
    } while (!pins.compareAndSet(held, held + 1));
    return true;
  }

  private void unpin() {
    if (pins.decrementAndGet() == 0) {
      readers.end();
      writer.close();
      lmdb.close();
      released = true;
    }
  }

  /// Takes a reader back. It keeps its snapshot while that is the newest, so that the next reader
  /// has nothing to open.
  void release(LmdbReader reader) {
    if (reader.id() < durableState.id()) {
      reader.idle();
    }
    readers.give(reader);
    unpin();
  }

  Dbi<ByteBuffer> dbi(Bucket bucket) {
    return lmdb.dbi(bucket);
  }

  @Override
  public long commitProgress() {
    return writer.rowsWritten();
  }

  @Override
  public DurableState durableState() {
    return durableState;
  }

  @Override
  public long capacityBytes() {
    return lmdb.mapBytes();
  }

  @Override
  public long comfortableBytes() {
    return lmdb.mapBytes() - lmdb.mapBytes() / 8;
  }

  @Override
  public StoreFormat format() {
    return lmdb.format();
  }

  @Override
  public Path file() {
    return file;
  }

  @Override
  public Engine successor() {
    lmdb.removeCopies();
    long grown = lmdb.compresses() ? 0 : durableState.savedBytes();
    long needed = durableState.usedBytes() + grown + DiskBudget.SLACK_BYTES;
    long usable = usableBytes();
    if (usable < needed) {
      throw new StorageException(
          file,
          -1,
          "cannot be defragmented, which takes a copy of it: its disk has %d bytes free, %d needed"
              .formatted(usable, needed));
    }
    return over(lmdb.successor(), nanoClock);
  }

  @Override
  public void takePlace() {
    lmdb.takePlace();
  }

  @Override
  public boolean inPlace() {
    return lmdb.inPlace();
  }

  StorageException failure(String what, RuntimeException cause) {
    return lmdb.failure(what, cause);
  }

  @Override
  public void close() {
    unpin();
  }

  @Override
  public boolean isReleased() {
    return released;
  }

  @Override
  public void offerCompressed(byte[] value, CompressedRow compressed) {
    writer.offer(value, compressed);
  }
}
