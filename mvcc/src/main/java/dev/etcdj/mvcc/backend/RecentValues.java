package dev.etcdj.mvcc.backend;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The values that were compressed last, as they were before, so that the `prev_kv` of a key that
/// changes often needs no decompression. The committer adds them and any thread reads them.
///
/// A value is found by the key, length and checksum of the row that the reader's own snapshot has.
/// So nothing has to be removed when a row is deleted or a commit fails. At the limit the oldest
/// values are dropped.
final class RecentValues {

  /// What the objects around a value take.
  private static final int OVERHEAD_BYTES = 160;

  private record Cached(long id, byte[] key, byte[] value) {}

  private final Map<Long, Cached> byId = new ConcurrentHashMap<>();
  private final ArrayDeque<Cached> oldestFirst = new ArrayDeque<>();
  private final LongSupplier maxBytes;
  private long bytes;

  RecentValues(LongSupplier maxBytes) {
    this.maxBytes = maxBytes;
  }

  void add(byte[] key, PackedRow header, byte[] value) {
    Cached added = new Cached(id(header), key, value);
    byId.put(added.id(), added);
    oldestFirst.add(added);
    bytes += value.length + OVERHEAD_BYTES;
    long limit = maxBytes.getAsLong();
    while (bytes > limit) {
      Cached oldest = oldestFirst.remove();
      byId.remove(oldest.id(), oldest);
      bytes -= oldest.value().length + OVERHEAD_BYTES;
    }
  }

  /// The value of this row, read only, or null.
  byte @Nullable [] find(byte[] key, PackedRow header) {
    Cached found = byId.get(id(header));
    return found != null && Arrays.equals(found.key(), key) ? found.value() : null;
  }

  private static long id(PackedRow header) {
    return (long) header.valueLength() << 32 | Integer.toUnsignedLong(header.valueCrc());
  }
}
