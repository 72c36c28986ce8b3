package dev.etcdj.mvcc.backend;

import org.jspecify.annotations.Nullable;

/// What commits may take of the disk, at one moment.
///
/// LMDB copies each page that it changes, so removing rows needs space before it frees any. Two
/// rules keep that possible: memtables shrink with the free space, and clients are refused
/// while a reserve is still free. A commit may use the reserve, because its entries are in the log.
///
/// @param freeBytes of the disk
/// @param editBytes the pages that LMDB copies to change one row
record DiskBudget(long freeBytes, long editBytes) {
  /// For an engine without a disk.
  static final DiskBudget UNLIMITED = new DiskBudget(Long.MAX_VALUE, 1);

  /// What a commit may need beyond what it writes: copied branch pages, the free list.
  static final long SLACK_BYTES = 1 << 20;

  /// A smaller delete is judged by the last commit's budget. Other files may have filled the disk
  /// of an idle store since then.
  static final long SMALL_DELETE_BYTES = 16 << 10;

  private static final long MIN_MEMTABLE_BYTES = 128 << 10;

  /// What deletes leave, so that a compaction can begin to free their rows.
  private static final long COMPACTION_BYTES = SLACK_BYTES + 8 * MIN_MEMTABLE_BYTES;

  /// The most that new data leaves for deletes.
  private static final long MAX_RESERVE_BYTES = 8 << 20;

  /// Whether `memtable` is as large as the free space allows.
  boolean isFull(MemtableBuilder memtable) {
    return rowBytes(memtable.bytes()) + memtable.edits() * editBytes >= memtableBytes();
  }

  /// How many more rows may be removed before the next commit. Other changes do not count, so that
  /// they cannot keep a compaction from starting.
  long removalsLeft(Memtable memtable) {
    return Math.max(0, Math.ceilDiv(memtableBytes(), editBytes) - memtable.removals);
  }

  /// LMDB reuses the pages that a commit frees only two commits later, so several must fit.
  private long memtableBytes() {
    return Math.max(MIN_MEMTABLE_BYTES, (freeBytes - SLACK_BYTES) / 4);
  }

  /// The free space that the commit of `memtable` needs if LMDB can reuse no page.
  long neededBytes(Memtable memtable, Engine.DurableState store) {
    long copied = Math.min(memtable.editCount * editBytes, store.usedBytes());
    return rowBytes(memtable.bytes) + copied + SLACK_BYTES;
  }

  /// Why clients should add no data, or null. The file's free pages count towards the reserve, so
  /// that writes resume after a compaction.
  BackendSpace.@Nullable Shortage shortage(Engine.DurableState store) {
    long reserve = COMPACTION_BYTES + Math.min(MAX_RESERVE_BYTES, store.usedBytes() / 4);
    long needed = reserve - freePageBytes(store);
    return freeBytes >= needed ? null : shortage(BackendSpace.Kind.DISK_NEARLY_FULL, needed);
  }

  BackendSpace.Shortage shortage(BackendSpace.Kind kind, long neededBytes) {
    return new BackendSpace.Shortage(
        kind, "its disk is full: %d bytes free, %d needed".formatted(freeBytes, neededBytes));
  }

  /// The bytes of tombstones that can be committed after `frozen` and `active`, and still leave
  /// room for a compaction. Negative if there is no room even without them.
  long tombstoneBytesLeft(Memtable frozen, Memtable active, Engine.DurableState store) {
    long pending = neededBytes(frozen, store) + neededBytes(active, store) - 2 * SLACK_BYTES;
    // Free pages do not replace the slack: a commit cannot know that LMDB will reuse them.
    long kept = Math.max(SLACK_BYTES + MIN_MEMTABLE_BYTES, COMPACTION_BYTES - freePageBytes(store));
    return (freeBytes - kept - pending) / rowBytes(1);
  }

  private static long freePageBytes(Engine.DurableState store) {
    return store.fileBytes() - store.usedBytes();
  }

  /// A row of just over half a page takes a whole one.
  private static long rowBytes(long bytes) {
    return 2 * bytes;
  }
}
