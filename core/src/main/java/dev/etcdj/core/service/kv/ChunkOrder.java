package dev.etcdj.core.service.kv;

import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.mvcc.txn.RangeQuery;
import java.util.Comparator;
import java.util.List;

/// Sorts one chunk of a `RangeStream` response, if the request has a sort target other than `KEY`
/// and the sort order `NONE`. For such a request, etcd sorts each chunk separately, in ascending
/// order of the target (KV-45, KV-56).
final class ChunkOrder {
  private record Row(byte[] raw, WireKeyValue parsed) {}

  private ChunkOrder() {}

  /// Whether values must be read from the store, either to return them or to sort by them.
  static boolean needsValues(RangeQuery query) {
    return !query.keysOnly() || query.sort().target() == RangeQuery.SortTarget.VALUE;
  }

  /// Sorts `kvs` by the query's sort target, and returns the first `limit` key-values. Ties stay in
  /// key order. If the target is `KEY`, returns `kvs` unchanged.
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
