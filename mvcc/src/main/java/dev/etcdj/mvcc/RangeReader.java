package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.PinnedValues;
import dev.etcdj.mvcc.index.IndexEntry;
import dev.etcdj.mvcc.index.IndexRange;
import dev.etcdj.mvcc.index.IndexView;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.mvcc.txn.RangeCost;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeQuery.SortOrder;
import dev.etcdj.mvcc.txn.RangeQuery.SortTarget;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/// Answers a [RangeQuery]. Whatever can be decided by the index is: filters, every order but that
/// by value, counts. Values are fetched only for keys that are in the answer.
final class RangeReader {
  /// A limit up to this is estimate enough: to count the keys as well would only cost.
  private static final long UNCOUNTED_LIMIT = 1_000;

  private static final RangeCost ONE_KEY = new RangeCost(1, 0);
  private static final RangeCost NO_KEY = new RangeCost(0, 0);

  private final ReadTxn from;
  private final RangeQuery query;
  private final IndexRange range;
  private final long at;
  private final Collector collector;

  /// Takes the key-values of an answer, in their order.
  private interface Collector {
    /// The change that is stored at that revision.
    void addStored(long main, int sub);

    /// One that is not stored, or was read already; wire-form.
    void add(byte[] keyValue);

    int size();
  }

  /// What an answer tells beside its key-values, see [RangeResult].
  record Totals(long count, boolean more) {}

  /// What the read will touch at most, decided by the query and by subtree counts of the index. How
  /// many keys a range holds now is known without visiting them; how many it held at an older
  /// revision is not.
  static RangeCost cost(StoreState state, RangeQuery query) {
    if (query.rangeEnd().isEmpty()) {
      return ONE_KEY;
    }
    boolean current = query.revision() <= 0;
    boolean page = isPage(query) && query.limit() > 0;
    if (!current) {
      return page
          ? new RangeCost(query.limit(), keysNow(state, query))
          : new RangeCost(RangeCost.UNKNOWN, 0);
    }
    if (query.countOnly()) {
      return NO_KEY;
    }
    if (!page) {
      return new RangeCost(keysNow(state, query), 0);
    }
    long limit = query.limit();
    return new RangeCost(
        limit <= UNCOUNTED_LIMIT ? limit : Math.min(limit, keysNow(state, query)), 0);
  }

  private static long keysNow(StoreState state, RangeQuery query) {
    return state.index().count(IndexRange.of(query.key(), query.rangeEnd()), IndexView.NEWEST);
  }

  /// Whether the answer is a run of keys in the index's order, so that reading can stop at a limit.
  private static boolean isPage(RangeQuery query) {
    return query.filter().isNone() && query.sort().isKeyOrder();
  }

  private RangeReader(ReadTxn from, RangeQuery query, long at, Collector collector) {
    this.from = from;
    this.query = query;
    this.range = IndexRange.of(query.key(), query.rangeEnd());
    this.at = at;
    this.collector = collector;
  }

  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED (KV-36)
  static RangeResult read(ReadTxn from, RangeQuery query) {
    List<byte[]> kvs = new ArrayList<>();
    Totals totals = answer(from, query, new CopyCollector(from, kvs));
    return new RangeResult(from.revision(), kvs, totals.count(), totals.more());
  }

  /// See [KvStore#rangeChunk].
  static RangeResult readChunk(ReadTxn from, RangeQuery query) {
    List<byte[]> kvs = new ArrayList<>();
    boolean more = reader(from, query, new CopyCollector(from, kvs)).collectPage();
    return new RangeResult(from.revision(), kvs, kvs.size(), more);
  }

  /// The same as [#read] without copying what is stored.
  ///
  /// @return to be closed, which closes `from`
  static RangeView open(SnapshotReadTxn from, RangeQuery query) {
    PinnedValues kvs = new PinnedValues();
    Totals totals = answer(from, query, new PinCollector(from, kvs));
    return new RangeView(from, totals, kvs);
  }

  private record CopyCollector(ReadTxn from, List<byte[]> kvs) implements Collector {
    @Override
    public void addStored(long main, int sub) {
      kvs.add(from.value(main, sub));
    }

    @Override
    public void add(byte[] keyValue) {
      kvs.add(keyValue);
    }

    @Override
    public int size() {
      return kvs.size();
    }
  }

  private record PinCollector(SnapshotReadTxn from, PinnedValues kvs) implements Collector {
    @Override
    public void addStored(long main, int sub) {
      from.pin(main, sub, kvs);
    }

    @Override
    public void add(byte[] keyValue) {
      kvs.add(keyValue);
    }

    @Override
    public int size() {
      return kvs.size();
    }
  }

  private static Totals answer(ReadTxn from, RangeQuery query, Collector into) {
    return reader(from, query, into).run();
  }

  private static RangeReader reader(ReadTxn from, RangeQuery query, Collector into) {
    if (query.revision() > from.revision()) {
      throw RpcError.FUTURE_REV.exception();
    }
    if (query.revision() > 0 && query.revision() < from.compacted()) {
      throw RpcError.COMPACTED.exception();
    }
    long at = query.revision() <= 0 ? IndexView.NEWEST : query.revision();
    return new RangeReader(from, query, at, into);
  }

  private Totals run() {
    if (query.countOnly()) {
      return new Totals(count(), false);
    }
    return isPage(query) ? page() : arranged();
  }

  /// Keys in order up to the limit: O(log n + limit).
  private Totals page() {
    boolean more = collectPage();
    return new Totals(more ? count() : collector.size(), more);
  }

  /// @return whether a key follows the last one that was collected
  private boolean collectPage() {
    long limit = query.limit();
    boolean[] more = {false};
    from.index()
        .scan(
            range,
            at,
            entry -> {
              more[0] = limit > 0 && collector.size() == limit;
              if (!more[0]) {
                add(entry);
              }
              return !more[0];
            });
    return more[0];
  }

  private Totals arranged() {
    List<IndexEntry> entries = collect();
    boolean more = query.limit() > 0 && entries.size() > query.limit();
    if (query.sort().target() == SortTarget.VALUE) {
      addByValue(entries);
    } else {
      sortByIndex(entries);
      for (IndexEntry entry : cut(entries)) {
        add(entry);
      }
    }
    return new Totals(count(), more);
  }

  /// All keys that pass the filters; without an explicit order only the first limit + 1 (KV-48).
  private List<IndexEntry> collect() {
    long limit = query.limit();
    boolean firstOnly =
        query.sort().order() == SortOrder.NONE && query.filter().isNone() && limit > 0;
    List<IndexEntry> entries = new ArrayList<>();
    from.index()
        .scan(
            range,
            at,
            entry -> {
              if (passes(entry)) {
                entries.add(entry.copy());
              }
              return !firstOnly || entries.size() <= limit;
            });
    return entries;
  }

  private boolean passes(IndexEntry entry) {
    return query.filter().accepts(entry.modMain(), entry.create());
  }

  /// Ties stay in key order, whatever the direction: every member answers alike.
  private void sortByIndex(List<IndexEntry> entries) {
    Comparator<IndexEntry> order =
        switch (query.sort().target()) {
          case VERSION -> Comparator.comparingLong(IndexEntry::version);
          case CREATE -> Comparator.comparingLong(IndexEntry::create);
          case MOD -> Comparator.comparingLong(IndexEntry::modMain);
          case KEY, VALUE -> null;
        };
    boolean descending = query.sort().order() == SortOrder.DESCEND;
    if (order != null) {
      entries.sort(descending ? order.reversed() : order);
    } else if (descending) {
      Collections.reverse(entries);
    }
  }

  /// Reads the values of all entries, those beyond the limit too, because the order is by value.
  private void addByValue(List<IndexEntry> entries) {
    record Row(byte[] raw, WireKeyValue parsed) {}
    List<Row> rows = new ArrayList<>(entries.size());
    for (IndexEntry entry : entries) {
      byte[] raw = from.value(entry.modMain(), entry.modSub());
      rows.add(new Row(raw, WireKeyValue.parse(raw)));
    }
    Comparator<Row> order = (a, b) -> a.parsed.compareValue(b.parsed);
    rows.sort(query.sort().order() == SortOrder.DESCEND ? order.reversed() : order);
    for (Row row : cut(rows)) {
      collector.add(query.keysOnly() ? row.parsed.withoutValue() : row.raw);
    }
  }

  private <T> List<T> cut(List<T> all) {
    long limit = query.limit();
    return limit > 0 && all.size() > limit ? all.subList(0, (int) limit) : all;
  }

  /// KV-41: without the value, the index knows all but the lease.
  private void add(IndexEntry entry) {
    if (query.keysOnly()) {
      collector.add(
          WireKeyValue.encode(
              entry.key(), entry.create(), entry.modMain(), entry.version(), ByteString.EMPTY, 0));
    } else {
      collector.addStored(entry.modMain(), entry.modSub());
    }
  }

  private long count() {
    return from.index().count(range, at);
  }
}
