package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.check.OwnedBy;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// What entries really changed, as numbers that members can compare: the sum of a hash of each
/// entry's effects, up to each index.
///
/// A sum by itself says nothing, because a member begins to add when it starts, or when a snapshot
/// replaces its store. The difference between the sums at two indexes stands for the entries
/// between them, and is the same on every member that has applied them.
///
/// Kept are the sums at the last 65 536 indexes, and before these at 16 384 multiples of 1024.
@OwnedBy("apply-loop")
public final class EffectSums {
  /// Which effects are hashed, and how. Members with different numbers cannot be compared.
  public static final int FORMAT = 2;

  static final int RECENT = 1 << 16;
  static final int STRIDE = 1 << 10;
  static final int DISTANT = 1 << 14;
  private static final long PRIME = 0x9e3779b97f4a7c15L;

  private final long[] recent = new long[RECENT];
  private final long[] distant = new long[DISTANT];
  private final EntryHash entry = new EntryHash();
  private long base;
  private long last;

  /// Forgets everything: the store holds the effects of the entries up to `index`, however it came
  /// by them.
  public void restart(long index) {
    base = index;
    last = index;
    keep(0);
  }

  /// Adds what the entry `index` changed.
  ///
  /// @param effects without the place in the log, which members write at different times
  public void add(long index, WriteBatch effects) {
    if (index != last + 1) {
      restart(index);
      return;
    }
    long sum = sumAt(last);
    last = index;
    keep(effects.size() == 0 ? sum : sum + entry.of(index, effects));
  }

  private void keep(long sum) {
    recent[(int) (last % RECENT)] = sum;
    if (last % STRIDE == 0) {
      distant[(int) (last / STRIDE % DISTANT)] = sum;
    }
  }

  /// Index of the last entry that was added.
  public long last() {
    return last;
  }

  /// Whether the sum at `index` is known.
  public boolean knows(long index) {
    if (index < base || index > last) {
      return false;
    }
    return last - index < RECENT
        || (index % STRIDE == 0 && last / STRIDE - index / STRIDE < DISTANT);
  }

  /// The greatest known index up to `index`, or else the lowest that there is.
  public long knownUpTo(long index) {
    if (knows(index)) {
      return index;
    }
    long multiple = index / STRIDE * STRIDE;
    if (knows(multiple)) {
      return multiple;
    }
    long lowest = Math.max(base, last - RECENT + 1);
    long oldest = Math.max(0, last / STRIDE - DISTANT + 1) * STRIDE;
    long first = (Math.max(base, oldest) + STRIDE - 1) / STRIDE * STRIDE;
    return Math.min(lowest, first);
  }

  /// The sum at `index`, which must be known.
  public long sumAt(long index) {
    return last - index < RECENT
        ? recent[(int) (index % RECENT)]
        : distant[(int) (index / STRIDE % DISTANT)];
  }

  /// One entry's hash.
  private static final class EntryHash implements WriteBatch.Changes {
    private final CRC32C bytes = new CRC32C();
    private long hash;

    long of(long index, WriteBatch effects) {
      hash = index * PRIME;
      effects.forEach(this);
      return hash ^ hash >>> 32;
    }

    @Override
    public void change(Bucket bucket, byte[] key, byte @Nullable [] value) {
      bytes.reset();
      bytes.update(key);
      // Two kinds of rows may differ. An older member raises a lease's TTL to its own minimum. A
      // member that finds the others by DNS makes their names up until they tell them (CLUS-41).
      if (value != null && bucket != Bucket.LEASE && bucket != Bucket.MEMBERS) {
        bytes.update(value);
      }
      long kind = (long) (value == null ? -1 - bucket.ordinal() : bucket.ordinal()) << 32;
      hash = (hash ^ bytes.getValue() ^ kind) * PRIME;
      hash ^= hash >>> 29;
    }
  }
}
