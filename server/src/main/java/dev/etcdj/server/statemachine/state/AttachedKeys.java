package dev.etcdj.server.statemachine.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.etcdj.mvcc.KvStore;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Records which key is attached to which lease. Not thread-safe.
///
/// Kubernetes keeps an hour of events on leases, which is millions of keys. Maps would need several
/// objects for each key, and the garbage collector would visit all of them in every marking cycle.
///
/// Invariant: both sets hold the same pairs, and a key is in at most one pair.
final class AttachedKeys {
  /// Each entry is the key's length, the key and the lease ID. The length keeps a key from matching
  /// the entries of longer keys.
  private final PackedSet byKey = new PackedSet();

  /// Each entry is the lease ID and the key.
  private final PackedSet byLease = new PackedSet();

  /// For each lease that has keys, the heap that apply needs to delete them.
  private final Map<Long, Long> bytesByLease = new HashMap<>();

  private long bytes;

  /// The heap that all keys take.
  long bytes() {
    return bytes;
  }

  /// The heap that apply needs to delete the keys of `lease`.
  long deletionBytesOf(long lease) {
    return bytesByLease.getOrDefault(lease, 0L);
  }

  /// @param sign 1 for a key that comes, -1 for one that goes
  private void count(long lease, ByteString key, int sign) {
    bytes += sign * LeaseStore.heapBytesOfKey(key.size());
    bytesByLease.merge(lease, sign * KvStore.deletionHeapBytes(1, key.size()), Long::sum);
    bytesByLease.remove(lease, 0L);
  }

  /// Attaches `key` to `lease` and to no other; 0 detaches it.
  void attach(ByteString key, long lease) {
    long before = leaseOf(key);
    if (before == lease) {
      return;
    }
    if (before != 0) {
      byKey.remove(keyEntry(key, before));
      byLease.remove(leaseEntry(before, key));
      count(before, key, -1);
    }
    if (lease != 0) {
      byKey.add(keyEntry(key, lease));
      byLease.add(leaseEntry(lease, key));
      count(lease, key, 1);
    }
  }

  /// Returns the lease of `key`, or 0 if it has none.
  long leaseOf(ByteString key) {
    List<byte[]> found = byKey.isEmpty() ? List.of() : byKey.suffixes(keyPrefix(key, 0).array());
    return found.isEmpty() ? 0 : ByteBuffer.wrap(found.getFirst()).getLong();
  }

  /// Returns the keys of `lease` in byte order.
  List<ByteString> keysOf(long lease) {
    return wrap(byLease.suffixes(leaseEntry(lease, ByteString.EMPTY)));
  }

  /// Detaches the keys of `lease`, and returns them in byte order.
  List<ByteString> detachAll(long lease) {
    List<ByteString> keys = wrap(byLease.removeAll(leaseEntry(lease, ByteString.EMPTY)));
    // Removing the last entry of a block moves no bytes.
    for (ByteString key : keys.reversed()) {
      byKey.remove(keyEntry(key, lease));
      bytes -= LeaseStore.heapBytesOfKey(key.size());
    }
    bytesByLease.remove(lease);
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
