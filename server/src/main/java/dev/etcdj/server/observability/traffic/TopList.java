package dev.etcdj.server.observability.traffic;

import com.google.common.collect.Ordering;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdjpb.TopRequest;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/// Ranks rows by requests or by bytes.
///
/// @param windowMillis the time that a row covers; positive
/// @param recentMillis the time that its recent figures cover; positive
record TopList(TopRequest.Order order, long windowMillis, long recentMillis) {
  /// A child with at least this part of its parent's rate is visible by itself.
  private static final double LARGE_CHILD = 0.1;

  /// The rate over the window or over its recent part, whichever is higher. So a load that has just
  /// begun leads at once, and one that has just ended stays in the list.
  private double rate(TopRow row) {
    boolean bytes = order == TopRequest.Order.BYTES;
    return Math.max(
        (double) (bytes ? row.bytes() : row.requests()) / windowMillis,
        (double) (bytes ? row.recentBytes() : row.recentRequests()) / recentMillis);
  }

  /// Returns the `limit` rows with the highest rate, the highest first.
  List<Map.Entry<ByteString, TopRow>> highest(Map<ByteString, TopRow> rows, int limit) {
    Comparator<Map.Entry<ByteString, TopRow>> byRate =
        Comparator.comparingDouble(row -> -rate(row.getValue()));
    return Ordering.from(
            byRate.thenComparing(Map.Entry::getKey, ByteString.unsignedLexicographicalComparator()))
        .leastOf(rows.entrySet(), limit);
  }

  /// Adds a row for each parent whose load is mostly spread over small children, such as a resource
  /// with many namespaces, or a host that opens a connection for each request. No row of a child
  /// would show that load.
  ///
  /// @param own the requests of each name itself
  /// @param below the requests of all descendants of each name
  /// @param parentOf returns the empty name if there is no parent
  Map<ByteString, TopRow> withSpreadParents(
      Map<ByteString, TopRow> own,
      Map<ByteString, TopRow> below,
      UnaryOperator<ByteString> parentOf) {
    if (below.isEmpty()) {
      return own;
    }
    Map<ByteString, TopRow> sums = new HashMap<>(own);
    below.forEach((name, row) -> sums.merge(name, row, TopRow::plus));
    Map<ByteString, Double> visible = new HashMap<>();
    own.forEach((name, row) -> visible.put(name, rate(row)));
    sums.forEach(
        (name, row) -> {
          ByteString parent = parentOf.apply(name);
          TopRow all = sums.get(parent);
          if (all != null && rate(row) >= LARGE_CHILD * rate(all)) {
            visible.merge(parent, rate(row), Double::sum);
          }
        });
    Map<ByteString, TopRow> listed = new HashMap<>(own);
    sums.forEach(
        (name, row) -> {
          if (visible.getOrDefault(name, 0.0) < rate(row) / 2) {
            listed.put(name, row);
          }
        });
    return listed;
  }
}
