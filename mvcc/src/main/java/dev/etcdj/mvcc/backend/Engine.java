package dev.etcdj.mvcc.backend;

import dev.etcdj.proto.check.StorageException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// What lies below the memtables: a durable, ordered store that changes by one whole memtable at a
/// time.
interface Engine {
  /// Writes `memtable` and makes it durable. One caller at a time.
  ///
  /// @throws dev.etcdj.proto.check.StorageException when it is unknown what is durable: fatal
  Outcome commit(Memtable memtable);

  /// Asks the disk for its free space. Any thread.
  default DiskBudget budget() {
    return DiskBudget.UNLIMITED;
  }

  /// A snapshot, if it is of one of the given states, else null: the caller's memtables are of
  /// another moment, or this engine is closed. Any thread.
  @Nullable Snapshot read(long lowestId, long highestId);

  /// Snapshots that are held, or 0 when holding one costs nothing.
  int openSnapshots();

  /// Calls `listener` when a row that is read turns out to be damaged, on the thread that reads; it
  /// must not block. The reader gets the same exception.
  default void whenDamaged(Consumer<StorageException> listener) {}

  /// See [Backend#commitProgress].
  default long commitProgress() {
    return 0;
  }

  /// See [Backend#offerCompressed].
  default void offerCompressed(byte[] value, CompressedRow compressed) {}

  /// The durable state now.
  DurableState durableState();

  /// Most bytes the store can grow to.
  long capacityBytes();

  /// In use beyond this many bytes, clients should be refused, so that what frees room still fits.
  long comfortableBytes();

  StoreFormat format();

  /// Where the bytes are, for messages.
  Path file();

  /// An empty engine that is to get this one's rows and [#takePlace]; or this one, when it has
  /// given its free pages back by itself. No commit may be under way.
  ///
  /// @throws dev.etcdj.proto.check.StorageException when it cannot be written; this one is as
  ///     before
  Engine successor();

  /// Makes a [#successor] the one that is there after a crash.
  ///
  /// @throws dev.etcdj.proto.check.StorageException when it may not be. If it is [#inPlace] all the
  ///     same, it is unknown which one is: fatal. Else the one before is as before
  void takePlace();

  /// Whether a crash may leave this engine's state.
  default boolean inPlace() {
    return true;
  }

  /// No reads and commits from now on. Snapshots still held stay readable.
  void close();

  /// Whether it is closed and its last snapshot was released. Any thread.
  default boolean isReleased() {
    return false;
  }

  /// @param id grows by one with each commit
  /// @param fileBytes bytes the file takes
  /// @param usedBytes of which in use
  /// @param savedBytes by how much compression has made the values smaller
  record DurableState(long id, long fileBytes, long usedBytes, long savedBytes) {}

  /// How a commit ended.
  sealed interface Outcome {}

  /// The memtable is durable.
  record Committed(DurableState state, CommitTimes times) implements Outcome {}

  /// Nothing was changed, for want of room; may be tried again.
  record NoRoom(BackendSpace.Shortage shortage) implements Outcome {
    NoRoom(BackendSpace.Kind kind, String reason) {
      this(new BackendSpace.Shortage(kind, reason));
    }
  }

  /// A consistent view of a durable state. One thread at a time.
  interface Snapshot {
    byte @Nullable [] get(Bucket bucket, byte[] key);

    /// See [ReadView#pin]; readable until [#release].
    boolean pin(Bucket bucket, byte[] key, PinnedValues into);

    /// The pairs with key ≥ `from`; to be closed before [#release].
    RowCursor scan(Bucket bucket, byte[] from);

    /// See [ReadView#dictionaries].
    List<byte[]> dictionaries();

    void release();
  }
}
