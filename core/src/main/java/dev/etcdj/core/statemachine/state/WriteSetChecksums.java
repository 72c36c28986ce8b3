package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.check.OwnedBy;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Running checksums of the rows that applied entries have written (their write sets). Members
/// compare these checksums to detect divergence. The checksum at a log index is the sum of the
/// write-set hashes of the entries up to that index.
///
/// Members cannot compare a single sum, because each member starts from 0 at startup and after it
/// installs a snapshot. Instead, they compare the difference between the sums at two log indexes.
/// That difference covers exactly the entries between the two indexes, and is the same on every
/// member that has applied those entries.
///
/// The sums are retained for the last 65,536 log indexes, and for the last 16,384 log indexes that
/// are multiples of 1024.
@OwnedBy("apply-loop")
public final class WriteSetChecksums {
  /// The version of the checksum algorithm, which defines what is hashed and how. Members with
  /// different versions cannot compare their checksums.
  public static final int FORMAT = 2;

  static final int RECENT = 1 << 16;
  static final int STRIDE = 1 << 10;
  static final int DISTANT = 1 << 14;
  private static final long PRIME = 0x9e3779b97f4a7c15L;

  private final long[] recent = new long[RECENT];
  private final long[] distant = new long[DISTANT];
  private final EntryHash entry = new EntryHash();
  private long baseIndex;
  private long lastIndex;

  /// Discards all checksums, and starts again with the sum 0 at `index`.
  ///
  /// @param index the log index of the last entry that has been applied to the store
  public void restart(long index) {
    baseIndex = index;
    lastIndex = index;
    storeSum(0);
  }

  /// Adds the hash of the rows that the entry at `index` wrote to the running sum. If `index` does
  /// not directly follow [#lastIndex], calls [#restart] instead.
  ///
  /// @param writeSet the entry's write batch. It must not yet contain the consistent index or the
  ///     term, because different members write the term at different log indexes.
  public void add(long index, WriteBatch writeSet) {
    if (index != lastIndex + 1) {
      restart(index);
      return;
    }
    long sum = sumAt(lastIndex);
    lastIndex = index;
    storeSum(writeSet.size() == 0 ? sum : sum + entry.of(index, writeSet));
  }

  private void storeSum(long sum) {
    recent[(int) (lastIndex % RECENT)] = sum;
    if (lastIndex % STRIDE == 0) {
      distant[(int) (lastIndex / STRIDE % DISTANT)] = sum;
    }
  }

  /// The log index of the last entry that the checksums cover.
  public long lastIndex() {
    return lastIndex;
  }

  /// Whether the checksum at the log index `index` is available from [#sumAt].
  public boolean hasSumAt(long index) {
    if (index < baseIndex || index > lastIndex) {
      return false;
    }
    return lastIndex - index < RECENT
        || (index % STRIDE == 0 && lastIndex / STRIDE - index / STRIDE < DISTANT);
  }

  /// Returns the highest log index at or below `index` whose checksum is retained. If there is
  /// none, returns the lowest log index whose checksum is retained.
  public long nearestRetainedIndex(long index) {
    if (hasSumAt(index)) {
      return index;
    }
    long multiple = index / STRIDE * STRIDE;
    if (hasSumAt(multiple)) {
      return multiple;
    }
    long lowest = Math.max(baseIndex, lastIndex - RECENT + 1);
    long oldest = Math.max(0, lastIndex / STRIDE - DISTANT + 1) * STRIDE;
    long first = (Math.max(baseIndex, oldest) + STRIDE - 1) / STRIDE * STRIDE;
    return Math.min(lowest, first);
  }

  /// Returns the checksum at the log index `index`. Call this only if [#hasSumAt] is true.
  public long sumAt(long index) {
    return lastIndex - index < RECENT
        ? recent[(int) (index % RECENT)]
        : distant[(int) (index / STRIDE % DISTANT)];
  }

  /// Hashes the rows that one log entry has written or deleted.
  private static final class EntryHash implements WriteBatch.Changes {
    private final CRC32C crc = new CRC32C();
    private long hash;

    long of(long index, WriteBatch writeSet) {
      hash = index * PRIME;
      writeSet.forEach(this);
      return hash ^ hash >>> 32;
    }

    @Override
    public void change(Bucket bucket, byte[] key, byte @Nullable [] value) {
      crc.reset();
      crc.update(key);
      // Skip the values of lease rows and member rows, because they may differ between healthy
      // members. A member of an older release raises a lease's TTL to its own minimum TTL. A member
      // that uses DNS discovery stores placeholder names for the other members, until those members
      // publish their names (CLUS-41).
      if (value != null && bucket != Bucket.LEASE && bucket != Bucket.MEMBERS) {
        crc.update(value);
      }
      long kind = (long) (value == null ? -1 - bucket.ordinal() : bucket.ordinal()) << 32;
      hash = (hash ^ crc.getValue() ^ kind) * PRIME;
      hash ^= hash >>> 29;
    }
  }
}
