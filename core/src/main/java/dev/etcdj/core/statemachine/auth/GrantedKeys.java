package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The keys that somebody may read, or write, as intervals in ascending order of which no two
/// overlap or touch (AUTH-31). So one binary search tells whether a request lies inside. Immutable.
final class GrantedKeys {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /// From `begin` to before `end`; without `end` to the last key.
  private record Interval(ByteString begin, @Nullable ByteString end) {}

  private final Interval[] intervals;

  private GrantedKeys(List<Interval> intervals) {
    this.intervals = intervals.toArray(new Interval[0]);
  }

  /// Puts grants together. One that holds no key counts for nothing: older members let such in.
  ///
  /// @param grants each as key and range end, in any order
  static GrantedKeys of(List<dev.etcdj.proto.authpb.Permission> grants) {
    List<Interval> all = new ArrayList<>(grants.size());
    for (var grant : grants) {
      Interval interval = interval(grant.getKey(), grant.getRangeEnd());
      if (interval.end == null || ORDER.compare(interval.begin, interval.end) < 0) {
        all.add(interval);
      }
    }
    all.sort(Comparator.comparing(Interval::begin, ORDER));
    List<Interval> merged = new ArrayList<>(all.size());
    for (Interval next : all) {
      Interval last = merged.isEmpty() ? null : merged.getLast();
      if (last == null || (last.end != null && ORDER.compare(last.end, next.begin) < 0)) {
        merged.add(next);
      } else if (last.end != null && (next.end == null || ORDER.compare(last.end, next.end) < 0)) {
        merged.set(merged.size() - 1, new Interval(last.begin, next.end));
      }
    }
    return new GrantedKeys(merged);
  }

  /// A single key is the interval up to the key right after it (AUTH-33), a lone zero byte as end
  /// means no end (AUTH-32).
  private static Interval interval(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return new Interval(key, key.concat(ZERO));
    }
    return new Interval(key, rangeEnd.equals(ZERO) ? null : rangeEnd);
  }

  /// Whether a request for `key`, or up to `rangeEnd` when that is not empty, lies inside.
  boolean cover(ByteString key, ByteString rangeEnd) {
    Interval interval = last(key);
    if (interval == null) {
      return false;
    }
    ByteString end = interval.end;
    if (end == null) {
      return true;
    }
    // Of an empty range its key decides (AUTH-34).
    return ORDER.compare(key, end) < 0
        && (rangeEnd.isEmpty() || (!rangeEnd.equals(ZERO) && ORDER.compare(rangeEnd, end) <= 0));
  }

  /// The last interval that begins at or before `key`, the only one that can hold it.
  private @Nullable Interval last(ByteString key) {
    int low = 0;
    int high = intervals.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (ORDER.compare(intervals[middle].begin, key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low == 0 ? null : intervals[low - 1];
  }
}
