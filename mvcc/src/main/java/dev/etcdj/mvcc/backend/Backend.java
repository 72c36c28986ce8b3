package dev.etcdj.mvcc.backend;

import java.util.concurrent.CompletableFuture;

/// An ordered byte store of [Bucket]s with batched, atomic, durable commits.
///
/// Writers collect changes in a [WriteBatch] and publish it whole. Published write batches gather
/// in the active memtable, where readers see them at once. Every 100 ms or 10 000 operations the
/// active memtable is frozen, and the backend's thread commits it to disk with full sync, while the
/// next one fills. A crash loses whole write batches from the end, never a part of one, and never
/// one before another.
///
/// What happens when there is no room, in the map or on the disk:
///
/// 1. While in use and pending bytes come near the size of the map, the disk has only its reserve
///    left, or a commit has found no room, [#space] names a [BackendSpace.Shortage]. Whoever owns
///    the space refuses clients then. In the first two cases commits go on.
/// 2. A commit that finds no room changes nothing on disk. The frozen memtable stays frozen, all
///    that was published stays readable, [BackendListener#spaceChanged] is told why, and the commit
///    is tried again after [BackendOptions#retryNanos]. No [#commit] future completes meanwhile, so
///    nothing is acknowledged as durable that is not.
/// 3. The active memtable goes on filling. Once it is full as well, [#hasRoom] says no, and whoever
///    writes has to stop until it says yes. [WriteBatch#publish] does not wait for room on a disk,
///    which may never come: a publisher that already waited for the commit adds its write batch
///    beyond the limit and finds out when it asks next.
/// 4. The first commit that succeeds ends the shortage: the listener is told. Deletions may be what
///    makes room, so an owner that refuses writes must let those pass that shrink the store,
///    as far as [#tombstoneBytesLeft] allows.
public interface Backend extends AutoCloseable {

  /// Opens a write batch. Any thread; those of different threads are independent and ordered by
  /// [WriteBatch#publish].
  WriteBatch begin();

  /// Saves the commit the work of compressing `value`. The caller must put that very array into
  /// [Bucket#KEY] next. Any thread.
  default void offerCompressed(byte[] value, CompressedRow compressed) {}

  /// A consistent view of everything published so far. Takes the memtables first and the disk
  /// snapshot second, so nothing falls between. Close it soon: a pinned one makes the file grow.
  ReadView read();

  /// Freezes what is published and completes once it is durable. Completes exceptionally when the
  /// backend has failed.
  CompletableFuture<Void> commit();

  /// Whether a write batch fits now. While the last commit found no room ([#space]) only what fits
  /// may be published; else [WriteBatch#publish] waits for the commit in hand. A simulation, which
  /// has no other thread to wait for, always asks before it begins a write batch.
  boolean hasRoom();

  /// Whether a frozen memtable waits for its commit, so that writers have only the active one left.
  /// Any thread.
  boolean isCommitting();

  /// For how long no write batch has fitted, 0 while one does. Any thread.
  long stallNanos();

  /// How many rows the next write batch should remove at most, so that its commit fits on the disk.
  /// It is 0 while earlier removals wait for theirs. Any thread; asks the disk.
  default long removalsLeft() {
    return Long.MAX_VALUE;
  }

  /// How many bytes of tombstone rows can still be committed so that a compaction fits after them;
  /// negative if the disk lacks room for that even without them. Any thread.
  ///
  /// @param wantedBytes the disk is asked only if this is large, or more than the last commit left
  default long tombstoneBytesLeft(long wantedBytes) {
    return Long.MAX_VALUE;
  }

  /// A number that changes while a commit gets through its rows, however slowly. Any thread.
  default long commitProgress() {
    return 0;
  }

  /// How much there is room for, how much is taken, and whether that is getting short. Any thread;
  /// never waits.
  BackendSpace space();

  /// Bytes the file takes (pages ever used × page size), or will take with what is published.
  long sizeBytes();

  /// Views that are open.
  int openViews();

  /// Bytes in use: without free pages.
  long sizeInUseBytes();

  /// Bytes that would be in use if no value were compressed.
  default long logicalSizeBytes() {
    return sizeInUseBytes();
  }

  /// Rewrites everything without free pages, so that the file takes no more than is in use, and
  /// goes on with that, in the newest [StoreFormat]. Any thread; slow; one at a time.
  ///
  /// Reads and commits go on meanwhile. A crash at any moment leaves the old file or the new one,
  /// with everything that was committed.
  ///
  /// @throws dev.etcdj.proto.check.StorageException when the disk has no room for a second copy, or
  ///   it cannot be written; the backend goes on as before, unless it also fails
  void defragment();

  /// The pacer that all background work on this store shares. Any thread.
  default BackgroundPacer pacer() {
    return new BackgroundPacer(() -> 0);
  }

  /// Whether [#defragment] is under way. Any thread.
  boolean isDefragmenting();

  /// Agent step of the backend's thread: commits a frozen memtable if one is due.
  ///
  /// @return whether it did anything
  boolean doWork();

  /// Nanoseconds until the active memtable is due, [Long#MAX_VALUE] when it is empty and the
  /// disk has room.
  long nanosUntilDue();

  /// Commits what is published, if the disk lets it, then closes. Call it when no one is in
  /// [#doWork] any more; views still open stay readable until they are closed.
  @Override
  void close();
}
