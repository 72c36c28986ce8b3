package dev.etcdj.mvcc.backend;

/// What commits may take of the disk, at one moment.
///
/// LMDB copies each page that it changes, so removing rows needs space before it frees any. Two
/// rules keep that possible: memtables shrink with the free space, and new data leaves a reserve.
///
/// @param freeBytes of the disk
/// @param editBytes the pages that LMDB copies to change one row
record DiskBudget(long freeBytes, long editBytes) {
  /// For an engine without a disk.
  static final DiskBudget UNLIMITED = new DiskBudget(Long.MAX_VALUE, 1);

  /// What a commit may need beyond what it writes: copied branch pages, the free list.
  static final long SLACK_BYTES = 1 << 20;

  private static final long MIN_MEMTABLE_BYTES = 128 << 10;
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

  /// The free space that new data leaves. The file's free pages count towards it, so that writes
  /// resume after a compaction. A compaction may use it, and so may the memtable ahead of one.
  static long reserveBytes(Memtable memtable, Memtable next, Engine.DurableState store) {
    if (!memtable.addsData || memtable.removals + next.removals > 0) {
      return 0;
    }
    long freePageBytes = store.fileBytes() - store.usedBytes();
    return Math.max(0, Math.min(MAX_RESERVE_BYTES, store.usedBytes() / 4) - freePageBytes);
  }

  /// A row of just over half a page takes a whole one.
  private static long rowBytes(long bytes) {
    return 2 * bytes;
  }
}
