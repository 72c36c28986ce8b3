package dev.etcdj.core.service.kv;

import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.mvcc.txn.RangeQuery;
import java.util.Comparator;
import java.util.List;

/// Sorts one chunk of a streamed range whose request has a sort target and the order `NONE`. etcd
/// sorts such a range in ascending order of the target (KV-45, KV-56).
final class ChunkOrder {
  private record Row(byte[] raw, WireKeyValue parsed) {}

  private ChunkOrder() {}

  /// Whether the chunks must be read with their values.
  static boolean needsValues(RangeQuery query) {
    return !query.keysOnly() || query.sort().target() == RangeQuery.SortTarget.VALUE;
  }

  /// Returns the first `limit` of `kvs` in the query's order. Ties stay in key order.
  static List<byte[]> sort(List<byte[]> kvs, RangeQuery query, long limit) {
    Comparator<WireKeyValue> order =
        switch (query.sort().target()) {
          case VERSION -> Comparator.comparingLong(WireKeyValue::version);
          case CREATE -> Comparator.comparingLong(WireKeyValue::createRevision);
          case MOD -> Comparator.comparingLong(WireKeyValue::modRevision);
          case VALUE -> WireKeyValue::compareValue;
          case KEY -> null;
        };
    if (order == null) {
      return kvs;
    }
    return kvs.stream()
        .map(raw -> new Row(raw, WireKeyValue.parse(raw)))
        .sorted(Comparator.comparing(Row::parsed, order))
        .limit(limit)
        .map(row -> query.keysOnly() ? row.parsed().withoutValue() : row.raw())
        .toList();
  }
}
