package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.TreeMap;

/// A set of keys, stored as half-open ranges. Overlapping ranges are merged, so a lookup costs
/// O(log n). Elsewhere in etcd, a range end of one zero byte means "no upper bound". This class
/// treats that end as an ordinary key, so the range is empty, as in etcd's check for duplicate keys
/// in a transaction (KV-77).
public final class KeyRanges {
  // Maps the start of each range to its end. The ranges neither overlap nor touch.
  private final TreeMap<ByteString, ByteString> endByStart = new TreeMap<>(KeyRanges::compare);

  /// Adds [key, end), or `key` alone when `end` is empty.
  public void add(ByteString key, ByteString end) {
    ByteString start = key;
    ByteString stop = end.isEmpty() ? after(key) : end;
    if (compare(start, stop) >= 0) {
      return;
    }
    Map.Entry<ByteString, ByteString> left = endByStart.floorEntry(start);
    if (left != null && compare(left.getValue(), start) >= 0) {
      start = left.getKey();
      stop = max(stop, left.getValue());
    }
    for (var next = endByStart.ceilingEntry(start);
        next != null && compare(next.getKey(), stop) <= 0;
        next = endByStart.ceilingEntry(start)) {
      stop = max(stop, next.getValue());
      endByStart.remove(next.getKey());
    }
    endByStart.put(start, stop);
  }

  /// Adds every range of `other`.
  public void addAll(KeyRanges other) {
    other.endByStart.forEach(this::add);
  }

  /// Whether `key` lies in one of the ranges.
  public boolean contains(ByteString key) {
    if (endByStart.isEmpty()) {
      return false;
    }
    Map.Entry<ByteString, ByteString> left = endByStart.floorEntry(key);
    return left != null && compare(key, left.getValue()) < 0;
  }

  private static ByteString max(ByteString a, ByteString b) {
    return compare(a, b) >= 0 ? a : b;
  }

  /// Returns the smallest key that is greater than `key`.
  public static ByteString after(ByteString key) {
    byte[] next = new byte[key.size() + 1];
    key.copyTo(next, 0);
    return ByteString.copyFrom(next);
  }

  /// Compares two keys as unsigned bytes (KV-7).
  public static int compare(ByteString a, ByteString b) {
    int length = Math.min(a.size(), b.size());
    for (int i = 0; i < length; i++) {
      int difference = (a.byteAt(i) & 0xff) - (b.byteAt(i) & 0xff);
      if (difference != 0) {
        return difference;
      }
    }
    return a.size() - b.size();
  }
}
