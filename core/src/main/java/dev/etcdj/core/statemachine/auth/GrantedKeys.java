package dev.etcdj.core.statemachine.auth;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The set of keys that a role may read, or the set that it may write. The set is stored as sorted
/// intervals, and overlapping or adjacent intervals are merged (AUTH-31). Immutable.
final class GrantedKeys {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /// The keys from `begin` (inclusive) to `end` (exclusive). A null `end` means no upper bound.
  record Interval(ByteString begin, @Nullable ByteString end) {}

  private final Interval[] intervals;

  private GrantedKeys(List<Interval> intervals) {
    this.intervals = intervals.toArray(new Interval[0]);
  }

  /// Merges the key ranges of `grants`, which may be in any order, into intervals. Ignores a grant
  /// whose range contains no key; older versions of etcd accepted such grants.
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

  /// Converts a key and a range end to an interval. An empty `rangeEnd` selects only `key`
  /// (AUTH-33). A `rangeEnd` of one zero byte means that there is no upper bound (AUTH-32).
  private static Interval interval(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return new Interval(key, key.concat(ZERO));
    }
    return new Interval(key, rangeEnd.equals(ZERO) ? null : rangeEnd);
  }

  /// Whether an interval that ends at `end` extends as far as the `rangeEnd` of a request.
  static boolean reaches(ByteString end, ByteString rangeEnd) {
    return rangeEnd.isEmpty() || (!rangeEnd.equals(ZERO) && ORDER.compare(rangeEnd, end) <= 0);
  }

  /// Returns the interval that contains `key`, or null if there is none.
  @Nullable Interval containing(ByteString key) {
    Interval floor = floorInterval(key);
    return floor != null && (floor.end == null || ORDER.compare(key, floor.end) < 0) ? floor : null;
  }

  /// Returns the last interval that begins at or before `key`, or null if there is none. No other
  /// interval can contain `key`.
  private @Nullable Interval floorInterval(ByteString key) {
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
