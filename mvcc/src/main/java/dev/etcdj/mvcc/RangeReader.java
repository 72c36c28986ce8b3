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
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;

/// Answers a [RangeQuery]. Whatever can be decided by the index is: filters, every order but that
/// by value, counts. Values are fetched only for keys that are in the answer.
final class RangeReader {
  /// A limit up to this is estimate enough: to count the keys as well would only cost.
  private static final long UNCOUNTED_LIMIT = 1_000;

  /// The slots of a pinned value, and the object for one that is compressed.
  private static final int PINNED_BYTES = 96;

  private static final RangeCost ONE_KEY = new RangeCost(1, 0);
  private static final RangeCost NO_KEY = new RangeCost(0, 0);

  private final ReadTxn from;
  private final RangeQuery query;
  private final IndexRange range;
  private final long at;
  private final ReadBudget budget;
  private final Collector collector;

  /// Takes the key-values of an answer, in their order.
  interface Collector {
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

  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED (KV-36)
  RangeReader(ReadTxn from, RangeQuery query, ReadBudget budget, Collector collector) {
    if (query.revision() > from.revision()) {
      throw RpcError.FUTURE_REV.exception();
    }
    if (query.revision() > 0 && query.revision() < from.compacted()) {
      throw RpcError.COMPACTED.exception();
    }
    this.from = from;
    this.query = query;
    this.range = IndexRange.of(query.key(), query.rangeEnd());
    this.at = query.revision() <= 0 ? IndexView.NEWEST : query.revision();
    this.budget = budget;
    this.collector = collector;
  }

  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED (KV-36)
  /// @throws ReadTooLargeException if the answer exceeds the budget
  static RangeResult read(ReadTxn from, RangeQuery query, ReadBudget budget) {
    List<byte[]> kvs = new ArrayList<>();
    Totals totals =
        new RangeReader(from, query, budget, new CopyCollector(from, budget, kvs)).run();
    return new RangeResult(from.revision(), kvs, totals.count(), totals.more());
  }

  /// See [KvStore#rangeChunk].
  static RangeResult readChunk(ReadTxn from, RangeQuery query, long maxBytes, boolean counts) {
    List<byte[]> kvs = new ArrayList<>();
    ReadBudget budget = new ReadBudget(maxBytes);
    RangeReader reader = new RangeReader(from, query, budget, new CopyCollector(from, budget, kvs));
    boolean more = !query.countOnly() && reader.collectPage(true);
    return new RangeResult(from.revision(), kvs, counts ? reader.count() : kvs.size(), more);
  }

  /// The same as [#read] without copying what is stored.
  ///
  /// @return to be closed, which closes `from`
  static RangeView open(SnapshotReadTxn from, RangeQuery query, ReadBudget budget) {
    PinnedValues kvs = new PinnedValues();
    Totals totals = new RangeReader(from, query, budget, new PinCollector(from, budget, kvs)).run();
    return new RangeView(from, totals, kvs);
  }

  private record CopyCollector(ReadTxn from, ReadBudget budget, List<byte[]> kvs)
      implements Collector {
    @Override
    public void addStored(long main, int sub) {
      add(from.value(main, sub));
    }

    @Override
    public void add(byte[] keyValue) {
      budget.take(ReadBudget.ARRAY_BYTES + keyValue.length);
      kvs.add(keyValue);
    }

    @Override
    public int size() {
      return kvs.size();
    }
  }

  private record PinCollector(SnapshotReadTxn from, ReadBudget budget, PinnedValues kvs)
      implements Collector {
    @Override
    public void addStored(long main, int sub) {
      budget.take(PINNED_BYTES);
      from.pin(main, sub, kvs);
    }

    @Override
    public void add(byte[] keyValue) {
      budget.take(2L * ReadBudget.ARRAY_BYTES + keyValue.length);
      kvs.add(keyValue);
    }

    @Override
    public int size() {
      return kvs.size();
    }
  }

  Totals run() {
    if (query.countOnly()) {
      return new Totals(count(), false);
    }
    return query.sort().isKeyOrder() ? page() : sorted();
  }

  /// Keys in order up to the limit: O(log n + limit) without a filter.
  private Totals page() {
    boolean more = collectPage(false);
    return new Totals(more || !query.filter().isNone() ? count() : collector.size(), more);
  }

  /// @param endsWithBudget whether the page ends where the budget is used up, as at the limit
  /// @return whether a key follows the last one that was collected
  private boolean collectPage(boolean endsWithBudget) {
    long limit = query.limit();
    boolean filters = !query.filter().isNone();
    boolean[] more = {false};
    from.index()
        .scan(
            range,
            at,
            entry -> {
              if (filters && !passes(entry)) {
                return true;
              }
              more[0] =
                  (limit > 0 && collector.size() == limit) || (endsWithBudget && budget.isUsedUp());
              if (!more[0]) {
                add(entry);
              }
              return !more[0];
            });
    return more[0];
  }

  /// Sorts all keys that pass the filters; without an explicit order only the first limit + 1
  /// (KV-48).
  private Totals sorted() {
    long limit = query.limit();
    boolean firstOnly =
        query.sort().order() == SortOrder.NONE && query.filter().isNone() && limit > 0;
    SortedEntries entries = new SortedEntries(from, query, budget);
    from.index()
        .scan(
            range,
            at,
            entry -> {
              if (passes(entry)) {
                entries.add(entry);
              }
              return !firstOnly || entries.added() <= limit;
            });
    for (SortedEntries.Row row : entries.finish()) {
      WireKeyValue parsed = row.parsed();
      if (parsed != null && query.keysOnly()) {
        collector.add(parsed.withoutValue());
      } else {
        add(row.entry());
      }
    }
    return new Totals(count(), limit > 0 && entries.added() > limit);
  }

  private boolean passes(IndexEntry entry) {
    return query.filter().accepts(entry.modMain(), entry.create());
  }

  /// KV-41: without the value, the index knows all but the lease.
  private void add(IndexEntry entry) {
    if (query.keysOnly()) {
      collector.add(
          WireKeyValue.encode(
              entry.keyBuffer(),
              entry.keyLength(),
              entry.create(),
              entry.modMain(),
              entry.version(),
              ByteString.EMPTY,
              0));
    } else {
      collector.addStored(entry.modMain(), entry.modSub());
    }
  }

  private long count() {
    return from.index().count(range, at);
  }
}
