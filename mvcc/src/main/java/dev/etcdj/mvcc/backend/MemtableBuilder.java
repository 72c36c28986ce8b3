package dev.etcdj.mvcc.backend;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The active memtable while it fills. Guarded by the lock of [BatchedBackend]; readers see it
/// through the [Memtable] taken after each write batch.
final class MemtableBuilder implements WriteBatch.Changes {
  private static final int FIRST_PAIRS = 128;

  private byte[][] log = new byte[2 * FIRST_PAIRS][];
  private int logSize;
  private final @Nullable Tree[] edits = new @Nullable Tree[Bucket.values().length];

  /// Greatest key of bucket `key` so far. Only what lies above it may be appended to the log, so
  /// that an edit never hides a later append.
  private byte @Nullable [] greatest;

  /// Operations and bytes of keys and values so far.
  private int operations;

  private long bytes;
  private int editCount;
  private int removals;

  /// The size of the log entries that made the changes.
  long entryBytes;

  int operations() {
    return operations;
  }

  /// Rows that are changed outside the log.
  int edits() {
    return editCount;
  }

  /// Deletions from bucket `key`.
  int removals() {
    return removals;
  }

  long bytes() {
    return bytes;
  }

  @Override
  public void change(Bucket bucket, byte[] key, byte @Nullable [] value) {
    operations++;
    bytes += key.length + (value == null ? 0 : value.length);
    if (bucket == Bucket.KEY && (greatest == null || Arrays.compareUnsigned(key, greatest) > 0)) {
      greatest = key;
      if (value != null) {
        append(key, value);
        return;
      }
    }
    int at = bucket.ordinal();
    if (bucket == Bucket.KEY && value == null) {
      removals++;
    }
    // Every entry writes the same few rows of bucket `meta`.
    if (bucket == Bucket.KEY || Tree.find(edits[at], key) == null) {
      editCount++;
    }
    edits[at] = Tree.put(edits[at], key, value);
  }

  private void append(byte[] key, byte[] value) {
    int at = 2 * logSize;
    if (at == log.length) {
      log = Arrays.copyOf(log, 2 * log.length);
    }
    log[at] = key;
    log[at + 1] = value;
    logSize++;
  }

  /// What there is now, for readers.
  Memtable view(long position) {
    return new Memtable(log, logSize, edits.clone(), position, this);
  }
}
