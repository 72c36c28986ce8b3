package dev.etcdj.mvcc.backend;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Changes that become visible together and durable together. Made by [Backend#begin], filled,
/// published once. Not thread-safe.
public final class WriteBatch {
  /// LMDB's limit. The backend in memory keeps to it too.
  static final int MAX_KEY_BYTES = 511;

  private static final int FIELDS = 3;

  private final BatchedBackend backend;

  /// The operations in order, each as bucket, key, and value or null for a deletion.
  private @Nullable Object[] fields = new @Nullable Object[4 * FIELDS];

  private int size;
  private boolean published;

  /// See [#setEntryBytes].
  long entryBytes;

  private @Nullable Runnable afterwards;

  WriteBatch(BatchedBackend backend) {
    this.backend = backend;
  }

  /// Sets `key`, of 1 to 511 bytes, in `bucket`. Both arrays are given away: the caller must not
  /// write to them again.
  public void put(Bucket bucket, byte[] key, byte[] value) {
    add(bucket, key, value);
  }

  /// Removes `key`; to remove an absent key is no error.
  public void delete(Bucket bucket, byte[] key) {
    add(bucket, key, null);
  }

  private void add(Bucket bucket, byte[] key, byte @Nullable [] value) {
    if (published) {
      throw new IllegalStateException("write batch already published");
    }
    if (key.length == 0 || key.length > MAX_KEY_BYTES) {
      throw new IllegalArgumentException("key of " + key.length + " bytes in " + bucket);
    }
    int at = FIELDS * size;
    if (at == fields.length) {
      fields = Arrays.copyOf(fields, 2 * fields.length);
    }
    fields[at] = bucket;
    fields[at + 1] = key;
    fields[at + 2] = value;
    size++;
  }

  /// Tells the size of the log entry that made these changes. A memtable is also full when its
  /// entries are that large, because a restart reads them into the heap however little they
  /// changed.
  public void setEntryBytes(long bytes) {
    entryBytes = bytes;
  }

  /// Operations so far.
  public int size() {
    return size;
  }

  /// Makes all changes visible at once. Blocks only while two memtables are full, that is while
  /// the disk is behind by 10 000 operations.
  ///
  /// @return the position of this batch in the order of all batches, from 1
  /// @throws dev.etcdj.proto.check.StorageException when the backend has failed for good, or is
  ///     closed; nothing was changed
  public long publish() {
    if (published) {
      throw new IllegalStateException("write batch already published");
    }
    published = true;
    long position = backend.publish(this);
    if (afterwards != null) {
      afterwards.run();
    }
    return position;
  }

  /// Has `next` run once [#publish] has made the changes visible, on its thread, and never when it
  /// fails. For work whose own write batches must come after this one, in memory and on disk. One
  /// for each write batch; must not block.
  public void whenPublished(Runnable next) {
    if (published || afterwards != null) {
      throw new IllegalStateException("write batch published, or has something to run already");
    }
    afterwards = next;
  }

  /// Is shown changes.
  @FunctionalInterface
  public interface Changes {
    /// @param value null for a deletion
    void change(Bucket bucket, byte[] key, byte @Nullable [] value);
  }

  /// Shows the changes in their order. The arrays must not be written to.
  @SuppressWarnings("NullAway") // bucket and key are never null below size
  public void forEach(Changes to) {
    for (int at = 0; at < FIELDS * size; at += FIELDS) {
      to.change((Bucket) fields[at], (byte[]) fields[at + 1], (byte[]) fields[at + 2]);
    }
  }
}
