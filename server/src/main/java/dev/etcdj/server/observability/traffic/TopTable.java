package dev.etcdj.server.observability.traffic;

import com.google.protobuf.ByteString;
import dev.etcdj.server.observability.requests.RequestedRange;
import dev.etcdj.server.observability.traffic.WindowCounts.Amounts;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// Counts by name in a bounded number of rows. Not thread-safe.
///
/// A full table evicts the rows that matter least, many at once. It keeps the largest rows of the
/// window, and also those that grew most since the last eviction. Without the second rule, a new
/// heavy name among many single ones would be evicted before it could overtake the old rows.
///
/// Invariant: a row never counts more than was added for its name.
final class TopTable {
  /// The most heap that a row takes, with the longest name and example.
  static final int ROW_BYTES = 1200;

  static final int MAX_EXAMPLE_CHARS = 200;

  private static final int MIN_ROWS = 10;

  /// An eviction runs on an event loop, and its time grows with the table.
  private static final int MAX_ROWS = 512;

  private final int capacity;
  private final Map<ByteString, Row> rows = new HashMap<>();

  /// The last slot in which an eviction lost counts.
  private long lossSlot = Long.MIN_VALUE;

  private static final class Row {
    final WindowCounts counts;

    /// An earlier row of the same name may have been evicted in this slot, or before.
    final long lossSlot;

    /// Describes the request with the most bytes in `exampleSlot`.
    String example = "";

    long exampleSlot = -1;
    long exampleBytes;
    long requestsSinceEviction;
    long bytesSinceEviction;
    boolean kept;

    Row(long slot, long lossSlot) {
      this.counts = new WindowCounts(slot);
      this.lossSlot = lossSlot;
    }
  }

  TopTable(long memoryBytes) {
    this.capacity = Math.clamp(memoryBytes / ROW_BYTES, MIN_ROWS, MAX_ROWS);
  }

  /// @param name copied if it is new; names that begin with the same 256 bytes share a row
  /// @param example at most [#MAX_EXAMPLE_CHARS]; it is asked for only if it is kept
  void add(ByteString name, long slot, Amounts amounts, Supplier<String> example) {
    Row row = rows.get(RequestedRange.cut(name));
    if (row == null) {
      if (rows.size() == capacity) {
        evict(slot);
      }
      row = new Row(slot, lossSlot);
      rows.put(RequestedRange.shortCopy(name), row);
    }
    row.counts.add(slot, amounts);
    row.requestsSinceEviction += amounts.requests();
    row.bytesSinceEviction += amounts.bytes();
    long bytes = amounts.bytes() / Math.max(1, amounts.requests());
    if (row.exampleSlot != slot || bytes > row.exampleBytes) {
      row.example = example.get();
      row.exampleSlot = slot;
      row.exampleBytes = bytes;
    }
  }

  /// Frees at least two fifths of the table.
  private void evict(long slot) {
    rows.values().removeIf(row -> !row.counts.isLive(slot));
    if (rows.size() <= capacity * 3 / 5) {
      return;
    }
    Row[] all = rows.values().toArray(Row[]::new);
    int recent = WindowCounts.RECENT_SLOTS;
    int whole = WindowCounts.SLOTS;
    keep(
        all,
        capacity / 5,
        row -> score(row.counts.requests(slot, whole), row.counts.requests(slot, recent)));
    keep(
        all,
        capacity / 5,
        row -> score(row.counts.bytes(slot, whole), row.counts.bytes(slot, recent)));
    keep(all, capacity / 10, row -> row.requestsSinceEviction);
    keep(all, capacity / 10, row -> row.bytesSinceEviction);
    rows.values().removeIf(row -> !row.kept);
    for (Row row : all) {
      row.kept = false;
      row.requestsSinceEviction = 0;
      row.bytesSinceEviction = 0;
    }
    lossSlot = slot;
  }

  /// Compares rows about as [TopList] does.
  private static long score(long whole, long recent) {
    return Math.max(whole, recent * WindowCounts.SLOTS / WindowCounts.RECENT_SLOTS);
  }

  /// Marks the `count` rows with the highest score among those that are not marked yet.
  private static void keep(Row[] all, int count, ToLongFunction<Row> score) {
    long[] scores = new long[all.length];
    Arrays.setAll(scores, i -> all[i].kept ? -1 : score.applyAsLong(all[i]));
    long[] sorted = scores.clone();
    Arrays.sort(sorted);
    long least = sorted[sorted.length - count];
    int ties = 0;
    for (int i = sorted.length - count; i < sorted.length && sorted[i] == least; i++) {
      ties++;
    }
    for (int i = 0; i < all.length; i++) {
      if (scores[i] > least || (scores[i] == least && ties-- > 0)) {
        all[i].kept = true;
      }
    }
  }

  /// Copies the rows that have counts in the window that ends with `slot`.
  Map<ByteString, TopRow> copy(long slot) {
    Map<ByteString, TopRow> copy = HashMap.newHashMap(rows.size());
    rows.forEach(
        (name, row) -> {
          if (row.counts.isLive(slot)) {
            boolean estimated = WindowCounts.isInWindow(row.lossSlot, slot);
            copy.put(name, row.counts.toRow(slot, estimated, row.example));
          }
        });
    return copy;
  }
}
