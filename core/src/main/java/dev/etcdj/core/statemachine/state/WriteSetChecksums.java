package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.check.OwnedBy;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Running checksums of the rows that applied entries wrote (their write sets). Members compare
/// them to detect divergence. The sum at an index adds up the write-set hashes of the entries up to
/// it.
///
/// A single sum cannot be compared, because each member starts from 0 at startup and after a
/// snapshot install. The difference between the sums at two indexes covers exactly the entries
/// between them, and is the same on every member that has applied those entries.
///
/// The sums are retained for the last 65 536 indexes, and for the last 16 384 multiples of 1024.
@OwnedBy("apply-loop")
public final class WriteSetChecksums {
  /// The version of the checksum, which defines what is hashed and how. Members with different
  /// versions cannot compare their sums.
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

  /// Discards all sums and starts from 0 at `index`, the last entry that the store contains.
  public void restart(long index) {
    baseIndex = index;
    lastIndex = index;
    storeSum(0);
  }

  /// Adds the write set of the entry at `index`.
  ///
  /// @param writeSet must not include the consistent index and the term, because members write
  ///     those at different times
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

  /// The index of the last entry that was added.
  public long lastIndex() {
    return lastIndex;
  }

  /// Whether the sum at `index` is retained.
  public boolean hasSumAt(long index) {
    if (index < baseIndex || index > lastIndex) {
      return false;
    }
    return lastIndex - index < RECENT
        || (index % STRIDE == 0 && lastIndex / STRIDE - index / STRIDE < DISTANT);
  }

  /// Returns the greatest index at or below `index` whose sum is retained. If there is none, it
  /// returns the lowest retained index.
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

  /// Returns the sum at `index`, which must be retained.
  public long sumAt(long index) {
    return lastIndex - index < RECENT
        ? recent[(int) (index % RECENT)]
        : distant[(int) (index / STRIDE % DISTANT)];
  }

  /// Hashes the write set of one entry.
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
      // The values of lease and member rows are skipped, because they may differ between members.
      // An older member raises a lease's TTL to its own minimum. A member that uses DNS discovery
      // gives the others placeholder names until they publish their own (CLUS-41).
      if (value != null && bucket != Bucket.LEASE && bucket != Bucket.MEMBERS) {
        crc.update(value);
      }
      long kind = (long) (value == null ? -1 - bucket.ordinal() : bucket.ordinal()) << 32;
      hash = (hash ^ crc.getValue() ^ kind) * PRIME;
      hash ^= hash >>> 29;
    }
  }
}
