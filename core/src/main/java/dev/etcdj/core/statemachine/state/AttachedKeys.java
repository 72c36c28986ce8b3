package dev.etcdj.core.statemachine.state;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Records which key is attached to which lease. Not thread-safe.
///
/// The pairs of key and lease are stored in two [PackedSet]s and not in maps, because there can be
/// millions of them: Kubernetes attaches all events of the last hour to leases. Maps would need
/// several objects for each key, and the garbage collector would visit all those objects in every
/// marking cycle.
///
/// Invariant: `byKey` and `byLease` hold the same pairs, and a key is in at most one pair.
final class AttachedKeys {
  /// Finds the lease of a key. Each entry consists of the key's length, the key and the lease ID.
  /// The length prevents a prefix search for one key from matching longer keys.
  private final PackedSet byKey = new PackedSet();

  /// Finds the keys of a lease. Each entry consists of the lease ID followed by the key.
  private final PackedSet byLease = new PackedSet();

  /// The totals for the keys of one lease.
  ///
  /// @param keys the number of keys
  /// @param keyBytes the sum of their lengths
  private record Totals(long keys, long keyBytes) {
    static final Totals NONE = new Totals(0, 0);
  }

  /// The totals for each lease that has keys, by lease ID. The map is concurrent, because
  /// [#withMostKeys] reads it without a lock.
  private final Map<Long, Totals> totalsByLease = new ConcurrentHashMap<>();

  private long bytes;

  /// Returns the heap that this object uses for all attached keys.
  long bytes() {
    return bytes;
  }

  long keyBytesOf(long lease) {
    return totalsByLease.getOrDefault(lease, Totals.NONE).keyBytes;
  }

  long countOf(long lease) {
    return totalsByLease.getOrDefault(lease, Totals.NONE).keys;
  }

  /// Returns the IDs of the `limit` leases with the most keys, in descending order of key count.
  /// This is the only thread-safe method of the class.
  List<Long> withMostKeys(int limit) {
    Comparator<Map.Entry<Long, Totals>> fewerKeys =
        Comparator.comparingLong(lease -> lease.getValue().keys);
    return totalsByLease.entrySet().stream()
        .collect(Comparators.greatest(limit, fewerKeys))
        .stream()
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Returns the longest common prefix of the keys of `lease`. The lease must have a key.
  ByteString commonPrefixOf(long lease) {
    // Lease IDs are sorted as unsigned numbers, so -1 is the highest ID and no lease follows it.
    byte[] next = lease == -1 ? null : leaseEntry(lease + 1, ByteString.EMPTY);
    byte[] first = Objects.requireNonNull(byLease.ceiling(leaseEntry(lease, ByteString.EMPTY)));
    int mismatch = Arrays.mismatch(first, Objects.requireNonNull(byLease.lower(next)));
    int end = mismatch < 0 ? first.length : mismatch;
    return UnsafeByteOperations.unsafeWrap(first, Long.BYTES, end - Long.BYTES);
  }

  /// @param sign 1 when the key is attached, -1 when it is detached
  private void updateTotals(long lease, ByteString key, int sign) {
    bytes += sign * LeaseStore.heapBytesOfKey(key.size());
    Totals before = totalsByLease.getOrDefault(lease, Totals.NONE);
    if (before.keys + sign == 0) {
      totalsByLease.remove(lease);
    } else {
      long keyBytes = before.keyBytes + (long) sign * key.size();
      totalsByLease.put(lease, new Totals(before.keys + sign, keyBytes));
    }
  }

  /// Attaches `key` to `lease`, and detaches the key from its previous lease. If `lease` is 0, the
  /// key is only detached.
  void attach(ByteString key, long lease) {
    long before = leaseOf(key);
    if (before == lease) {
      return;
    }
    if (before != 0) {
      byKey.remove(keyEntry(key, before));
      byLease.remove(leaseEntry(before, key));
      updateTotals(before, key, -1);
    }
    if (lease != 0) {
      byKey.add(keyEntry(key, lease));
      byLease.add(leaseEntry(lease, key));
      updateTotals(lease, key, 1);
    }
  }

  /// Returns the ID of the lease that `key` is attached to, or 0 if the key has no lease.
  long leaseOf(ByteString key) {
    List<byte[]> found = byKey.isEmpty() ? List.of() : byKey.suffixes(keyPrefix(key, 0).array());
    return found.isEmpty() ? 0 : ByteBuffer.wrap(found.getFirst()).getLong();
  }

  /// Returns the keys of `lease` in byte order.
  List<ByteString> keysOf(long lease) {
    return wrap(byLease.suffixes(leaseEntry(lease, ByteString.EMPTY)));
  }

  /// Returns the lowest key of `lease` that is not below `from`, or null if there is none.
  @Nullable ByteString ceilingKey(long lease, ByteString from) {
    byte[] entry = byLease.ceiling(leaseEntry(lease, from));
    return entry == null || ByteBuffer.wrap(entry).getLong() != lease
        ? null
        : UnsafeByteOperations.unsafeWrap(entry, Long.BYTES, entry.length - Long.BYTES);
  }

  /// Detaches the keys of `lease`, and returns them in byte order.
  List<ByteString> detachAll(long lease) {
    List<ByteString> keys = wrap(byLease.removeAll(leaseEntry(lease, ByteString.EMPTY)));
    // Remove the keys in reverse order, which is faster: a `PackedSet` moves no bytes when the last
    // entry of one of its blocks is removed.
    for (ByteString key : keys.reversed()) {
      byKey.remove(keyEntry(key, lease));
      bytes -= LeaseStore.heapBytesOfKey(key.size());
    }
    totalsByLease.remove(lease);
    return keys;
  }

  private static List<ByteString> wrap(List<byte[]> keys) {
    return keys.stream().map(UnsafeByteOperations::unsafeWrap).toList();
  }

  private static ByteBuffer keyPrefix(ByteString key, int spareBytes) {
    ByteBuffer prefix = ByteBuffer.allocate(Integer.BYTES + key.size() + spareBytes);
    key.copyTo(prefix.putInt(key.size()));
    return prefix;
  }

  private static byte[] keyEntry(ByteString key, long lease) {
    return keyPrefix(key, Long.BYTES).putLong(lease).array();
  }

  private static byte[] leaseEntry(long lease, ByteString key) {
    ByteBuffer entry = ByteBuffer.allocate(Long.BYTES + key.size());
    key.copyTo(entry.putLong(lease));
    return entry.array();
  }
}
