package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The keys a watcher asks for: one key, [start, end), or everything from start on (WATCH-17).
final class WatchRange {
  final ByteString key;
  final boolean single;
  final byte[] start;

  /// Exclusive; null for "no end" (and unused for a single key).
  final byte @Nullable [] end;

  private WatchRange(ByteString key, boolean single, byte @Nullable [] end) {
    this.single = single;
    this.start = key.toByteArray();
    // The key that was given may keep a whole request in the heap.
    this.key = UnsafeByteOperations.unsafeWrap(start);
    this.end = end;
  }

  /// @param rangeEnd as in [dev.etcdj.mvcc.txn.RangeQuery]
  static WatchRange of(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return new WatchRange(key, true, null);
    }
    boolean open = rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
    return new WatchRange(key, false, open ? null : rangeEnd.toByteArray());
  }

  /// The end as [#of] takes it.
  ByteString rangeEnd() {
    return single
        ? ByteString.EMPTY
        : UnsafeByteOperations.unsafeWrap(end == null ? new byte[1] : end);
  }

  /// Whether no key can ever be inside (WATCH-16).
  boolean isEmpty() {
    return !single && end != null && Arrays.compareUnsigned(start, end) >= 0;
  }

  boolean contains(WatchEvent event) {
    int order = event.compareKey(start);
    return single ? order == 0 : order >= 0 && event.isBelow(end);
  }

  /// Whether all keys inside are below `other`.
  boolean endsBefore(byte[] other) {
    return single ? Arrays.compareUnsigned(start, other) < 0 : compareEnds(end, other) <= 0;
  }

  /// Order of the range tree: by start, then by end, "no end" last.
  int order(WatchRange other) {
    int byStart = Arrays.compareUnsigned(start, other.start);
    return byStart != 0 ? byStart : compareEnds(end, other.end);
  }

  static int compareEnds(byte @Nullable [] a, byte @Nullable [] b) {
    if (a == null) {
      return b == null ? 0 : 1;
    }
    if (b == null) {
      return -1;
    }
    return Arrays.compareUnsigned(a, b);
  }
}
