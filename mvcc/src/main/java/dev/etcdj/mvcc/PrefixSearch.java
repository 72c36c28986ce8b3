package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.etcdj.mvcc.StoreUsage.Listing;
import dev.etcdj.mvcc.StoreUsage.Prefix;
import dev.etcdj.mvcc.index.IndexSums;
import dev.etcdj.mvcc.index.IndexSums.Sums;
import dev.etcdj.proto.wire.Prefixes;
import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/// One run of [StoreUsage#list].
///
/// It walks the keys in order, and jumps over each prefix in which nothing more can be listed. If
/// that takes too long, it only probes the rest at equal distances in bytes: a prefix that is
/// larger than the distance contains a probe.
final class PrefixSearch {
  /// Longer prefixes are left out.
  private static final int MAX_PREFIX_BYTES = 1 << 10;

  /// The lengths of all prefixes of a listing.
  private static final int MAX_LISTING_BYTES = 1 << 20;

  /// The sums of a prefix take about as long as visiting this many keys.
  private static final int PREFIX_COST = 40;

  /// Copying this many bytes of a long key takes about as long as visiting a key.
  private static final int KEY_BYTES_PER_COST = 256;

  private static final Comparator<Prefix> KEY_ORDER =
      Comparator.comparing(Prefix::prefix, ByteString.unsignedLexicographicalComparator());

  /// A parent is as large as its child at least, and comes first in key order, so it ranks higher.
  private static final Comparator<Prefix> RANK =
      Comparator.comparingLong(Prefix::totalBytes).thenComparing(KEY_ORDER.reversed());

  private final IndexSums sums;
  private final Prefix total;
  private final byte[] base;
  private final IntPredicate isSeparator;
  private final int depth;
  private final int limit;
  private final Effort effort;

  private final PriorityQueue<Prefix> largest = new PriorityQueue<>(RANK);
  private long listingBytes;

  /// The highest prefix that was dropped. Nothing lower is taken, so no child lacks its parent.
  private @Nullable Prefix floor;

  private boolean more;
  private long cost;

  /// The last key that was visited. Its prefixes are not measured again.
  private byte[] previous = {};

  /// Where the walk goes on; null at its end.
  private byte @Nullable [] next;

  /// @param walkCost how far the walk goes, in visited keys
  /// @param probes for the whole range, if the walk does not reach its end
  record Effort(long walkCost, int probes) {
    static final Effort DEFAULT = new Effort(2_000_000, 10_000);
  }

  PrefixSearch(
      IndexSums sums, Prefix total, IntPredicate isSeparator, int depth, int limit, Effort effort) {
    this.sums = sums;
    this.total = total;
    this.base = total.prefix().toByteArray();
    this.isSeparator = isSeparator;
    this.depth = depth;
    this.limit = limit;
    this.effort = effort;
  }

  Listing run() {
    next = depth > 0 ? StoreUsage.start(base) : null;
    while (next != null) {
      byte[] from = next;
      next = null;
      sums.scanKeys(from, this::walk);
    }
    return new Listing(total, largest.stream().sorted(KEY_ORDER).toList(), more);
  }

  /// @return whether the walk goes on with the next key
  private boolean walk(byte[] key) {
    if (key.length < base.length || !Arrays.equals(key, 0, base.length, base, 0, base.length)) {
      return false;
    }
    if (cost > effort.walkCost()) {
      more = true;
      probeFrom(key);
      return false;
    }
    cost += 1 + key.length / KEY_BYTES_PER_COST;
    next = visit(key, 0);
    return next == null;
  }

  private void probeFrom(byte[] first) {
    long distance = Math.max(1, total.totalBytes() / effort.probes());
    long end = sums.before(Prefixes.end(base)).totalBytes();
    for (long offset = sums.before(first).totalBytes(); offset < end; ) {
      byte[] key = sums.keyAt(offset);
      byte[] skipTo = visit(key, distance);
      byte[] after = skipTo != null ? skipTo : Arrays.copyOf(key, key.length + 1);
      offset = Math.max(offset + distance, sums.before(after).totalBytes());
    }
  }

  /// Measures the prefixes that `key` does not share with the previous key.
  ///
  /// @param minBytes a smaller prefix is left out
  /// @return the end of a prefix of `key` in which nothing more can be listed, or null
  private byte @Nullable [] visit(byte[] key, long minBytes) {
    int shared = Arrays.mismatch(previous, key);
    previous = key;
    int level = 0;
    for (int at = Math.max(1, base.length); at < key.length; at++) {
      if (!isSeparator.test(key[at])) {
        continue;
      }
      level++;
      if (at >= shared) {
        byte[] prefix = Arrays.copyOf(key, at + 1);
        boolean taken = offer(prefix, level, minBytes);
        more |= !taken;
        if (!taken || level == depth) {
          return Prefixes.end(prefix);
        }
      }
    }
    return null;
  }

  /// @return false if the prefix is left out, and with it all below it
  private boolean offer(byte[] bytes, int level, long minBytes) {
    cost += PREFIX_COST;
    if (bytes.length > MAX_PREFIX_BYTES) {
      return false;
    }
    Sums under = sums.before(Prefixes.end(bytes)).minus(sums.before(bytes));
    Prefix prefix =
        new Prefix(
            UnsafeByteOperations.unsafeWrap(bytes),
            level,
            under.keys(),
            under.liveBytes(),
            under.historyBytes());
    if (prefix.totalBytes() < minBytes || !isAboveFloor(prefix)) {
      return false;
    }
    largest.add(prefix);
    listingBytes += bytes.length;
    while (largest.size() > limit || listingBytes > MAX_LISTING_BYTES) {
      floor = largest.remove();
      listingBytes -= floor.prefix().size();
      more = true;
    }
    return isAboveFloor(prefix);
  }

  private boolean isAboveFloor(Prefix prefix) {
    return floor == null || RANK.compare(prefix, floor) > 0;
  }
}
