package dev.etcdj.mvcc.schema;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/// Bucket `meta`: how far the raft log has been applied. Two more of its rows, how far compaction
/// has come, are those of [dev.etcdj.mvcc.compaction.CompactionMarks].
///
/// | key | value |
/// |---|---|
/// | `consistent_index`, `term` | 8 bytes big-endian: the last applied entry, never 0 |
/// | `confState` | JSON of the raft configuration |
///
/// etcd has one more, `storageVersion`. Here that is the cluster version and not stored again;
/// whoever writes rows for etcd takes them from [#forEach].
public final class Meta {
  private static final byte[] CONSISTENT_INDEX = "consistent_index".getBytes(US_ASCII);
  private static final byte[] TERM = "term".getBytes(US_ASCII);
  private static final byte[] CONF_STATE = "confState".getBytes(US_ASCII);
  private static final byte[] STORAGE_VERSION = "storageVersion".getBytes(US_ASCII);

  private Meta() {}

  /// Index of the last applied entry, 0 for none.
  public static long consistentIndex(ReadView view) {
    return number(view, CONSISTENT_INDEX);
  }

  /// Term of the last applied entry, 0 for none.
  public static long term(ReadView view) {
    return number(view, TERM);
  }

  /// Names the entry whose effects are in `batch`. Once per batch, index and term ≥ 1.
  public static void putApplied(WriteBatch batch, long index, long term) {
    putConsistentIndex(batch, index);
    batch.put(Bucket.META, TERM, Longs.bytes(term));
  }

  /// The same while the term is that of the entry before.
  public static void putConsistentIndex(WriteBatch batch, long index) {
    batch.put(Bucket.META, CONSISTENT_INDEX, Longs.bytes(index));
  }

  /// Says that nothing is applied: the state of a store whose contents are being replaced.
  public static void removeApplied(WriteBatch batch) {
    batch.delete(Bucket.META, CONSISTENT_INDEX);
    batch.delete(Bucket.META, TERM);
  }

  /// Whether `key` is of a row that says how far the log is applied.
  public static boolean isProgress(byte[] key) {
    return isConsistentIndex(key) || Arrays.equals(key, TERM);
  }

  /// Whether `key` is of the row with the last applied entry's index.
  public static boolean isConsistentIndex(byte[] key) {
    return Arrays.equals(key, CONSISTENT_INDEX);
  }

  /// Sets the raft configuration. `json` is given away.
  public static void putConfState(WriteBatch batch, byte[] json) {
    batch.put(Bucket.META, CONF_STATE, json);
  }

  /// Whether `key` is of a row that only etcd's stores have.
  public static boolean isStorageVersion(byte[] key) {
    return Arrays.equals(key, STORAGE_VERSION);
  }

  /// All rows in the order of their keys, as a store of etcd's has them.
  public static void forEach(ReadView view, BiConsumer<byte[], byte[]> row) {
    TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
    view.scan(
        Bucket.META,
        new byte[0],
        null,
        (key, value) -> {
          rows.put(key, value);
          return true;
        });
    byte[] clusterVersion = view.get(Bucket.CLUSTER, RowKeys.clusterVersion());
    // Stores of 3.5 and older have none, and etcd tells them by that.
    if (clusterVersion != null && !new String(clusterVersion, US_ASCII).matches("3\\.[0-5]\\..*")) {
      rows.put(STORAGE_VERSION, clusterVersion);
    } else {
      rows.remove(STORAGE_VERSION);
    }
    rows.forEach(row);
  }

  private static long number(ReadView view, byte[] key) {
    byte[] value = view.get(Bucket.META, key);
    return value == null ? 0 : Longs.read(value, 0);
  }
}
