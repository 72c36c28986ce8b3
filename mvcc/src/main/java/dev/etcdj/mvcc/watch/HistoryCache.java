package dev.etcdj.mvcc.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Chunks of history that do not overlap, bounded in bytes. Watchers at the same place share one
/// read, and those that started apart meet at the edge of the next chunk.
///
/// A stream that was granted a chunk has a claim on it, so that the chunk is still there when it
/// looks. While all chunks are claimed no further one is read.
///
/// Thread-safe: changed under the monitor, searched without a lock.
final class HistoryCache {
  private static final HistoryChunk[] NONE = {};

  /// A stream may take this long to look at a granted chunk before its claim expires.
  static final long CLAIM_NANOS = 100_000_000L;

  /// A chunk goes when no stream has been granted it for this long.
  static final long UNUSED_NANOS = 3_000_000_000L;

  private static final class Holding {
    /// Of the chunk and the previous values looked up for its events.
    long bytes;

    /// Streams that were granted the chunk and have not looked yet.
    int claims;

    /// When the chunk was added or last granted.
    long usedAtNanos;

    Holding(long bytes, long nowNanos) {
      this.bytes = bytes;
      this.usedAtNanos = nowNanos;
    }
  }

  private final LongSupplier maxBytes;

  /// Ordered by age.
  @GuardedBy("this")
  private final Map<HistoryChunk, Holding> holdings = new LinkedHashMap<>();

  /// Ordered by `from`. Replaced as a whole under the monitor; read by every stream and by
  /// watch-sync.
  private volatile HistoryChunk[] chunks = NONE;

  @GuardedBy("this")
  private long bytes;

  /// The last call of [#makeRoom] found none, because everything is claimed.
  @GuardedBy("this")
  private boolean shortOfRoom;

  HistoryCache(LongSupplier maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// The chunk that covers `revision`.
  @Nullable HistoryChunk find(long revision) {
    HistoryChunk[] all = chunks;
    int at = indexAbove(all, revision) - 1;
    return at >= 0 && revision <= all[at].through ? all[at] : null;
  }

  /// Lowest revision above `revision` that is covered, [Long#MAX_VALUE] for none.
  long nextCovered(long revision) {
    HistoryChunk[] all = chunks;
    int at = indexAbove(all, revision);
    return at < all.length ? all[at].from : Long.MAX_VALUE;
  }

  /// Evicts the oldest chunks that nobody claims until there is room for one more.
  ///
  /// @return whether there is room now
  synchronized boolean makeRoom(long nowNanos) {
    shortOfRoom = !evict(nowNanos, 0);
    return !shortOfRoom;
  }

  /// Drops the unused chunks, and those that exceed the present limit. The newest chunk may exceed
  /// it, because it may be in use.
  synchronized void trim(long nowNanos) {
    for (var oldest = holdings.entrySet().iterator(); oldest.hasNext(); ) {
      var each = oldest.next();
      if (nowNanos - each.getValue().usedAtNanos >= UNUSED_NANOS) {
        oldest.remove();
        drop(each.getKey(), each.getValue());
      }
    }
    var _ = evict(nowNanos, 1);
  }

  /// @return whether the cache is below its limit
  @GuardedBy("this")
  private boolean evict(long nowNanos, int keptChunks) {
    long limit = maxBytes.getAsLong();
    for (var oldest = holdings.entrySet().iterator();
        bytes >= limit && holdings.size() > keptChunks && oldest.hasNext(); ) {
      var each = oldest.next();
      Holding holding = each.getValue();
      if (holding.claims <= 0 || nowNanos - holding.usedAtNanos >= CLAIM_NANOS) {
        oldest.remove();
        drop(each.getKey(), holding);
      }
    }
    return bytes < limit;
  }

  synchronized long bytes() {
    return bytes;
  }

  /// Whether previous values have added half of the limit.
  synchronized boolean isOverfull() {
    return bytes / 3 > maxBytes.getAsLong() / 2;
  }

  synchronized boolean isShortOfRoom() {
    return shortOfRoom;
  }

  synchronized void add(HistoryChunk chunk, long nowNanos) {
    HistoryChunk[] old = chunks;
    int at = indexAbove(old, chunk.from);
    assert at == 0 || old[at - 1].through < chunk.from;
    assert at == old.length || chunk.through < old[at].from;
    HistoryChunk[] grown = Arrays.copyOf(old, old.length + 1);
    System.arraycopy(old, at, grown, at + 1, old.length - at);
    grown[at] = chunk;
    chunks = grown;
    holdings.put(chunk, new Holding(chunk.bytes, nowNanos));
    bytes += chunk.bytes;
  }

  /// Keeps `chunk`, if it is still here, until it is released or [#CLAIM_NANOS] have passed.
  synchronized void claim(HistoryChunk chunk, long nowNanos) {
    Holding holding = holdings.get(chunk);
    if (holding != null) {
      holding.claims++;
      holding.usedAtNanos = nowNanos;
    }
  }

  /// Ends one claim.
  ///
  /// @return whether watch-sync, which found no room, can make some now
  synchronized boolean release(HistoryChunk chunk) {
    Holding holding = holdings.get(chunk);
    return holding != null && --holding.claims <= 0 && shortOfRoom;
  }

  /// Accounts for what events of `chunk` grew by.
  synchronized void charge(HistoryChunk chunk, long grownBytes) {
    Holding holding = holdings.get(chunk);
    if (holding != null) {
      holding.bytes += grownBytes;
      bytes += grownBytes;
    }
  }

  synchronized void clear() {
    chunks = NONE;
    holdings.clear();
    bytes = 0;
    shortOfRoom = false;
  }

  @GuardedBy("this")
  private void drop(HistoryChunk chunk, Holding holding) {
    HistoryChunk[] old = chunks;
    int at = indexAbove(old, chunk.from) - 1;
    HistoryChunk[] left = new HistoryChunk[old.length - 1];
    System.arraycopy(old, 0, left, 0, at);
    System.arraycopy(old, at + 1, left, at, left.length - at);
    chunks = left;
    bytes -= holding.bytes;
  }

  private static int indexAbove(HistoryChunk[] all, long revision) {
    int low = 0;
    int high = all.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (all[middle].from <= revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
