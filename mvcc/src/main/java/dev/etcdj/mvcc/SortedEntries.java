package dev.etcdj.mvcc;

import dev.etcdj.mvcc.index.IndexEntry;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeQuery.SortOrder;
import dev.etcdj.mvcc.txn.RangeQuery.SortTarget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Sorts the keys of a range that is not asked for in key order. With a limit it keeps at most
/// twice that many, so the size of the range does not matter. Ties stay in key order, whatever the
/// direction: every member answers alike.
final class SortedEntries {
  /// A [Row], its index entry, and its slots in the list and in the sort's buffer.
  private static final int ROW_BYTES = 88;

  /// @param raw the stored key-value; null unless the order is by value, as is `parsed`
  record Row(IndexEntry entry, byte @Nullable [] raw, @Nullable WireKeyValue parsed) {
    private long bytes() {
      return raw == null ? ROW_BYTES : 2L * ROW_BYTES + raw.length;
    }
  }

  private final ReadTxn from;
  private final RangeQuery query;
  private final ReadBudget budget;
  private final List<Row> rows = new ArrayList<>();
  private long added;

  SortedEntries(ReadTxn from, RangeQuery query, ReadBudget budget) {
    this.from = from;
    this.query = query;
    this.budget = budget;
  }

  /// Takes the next key in key order.
  ///
  /// @throws ReadTooLargeException if the keys that must be kept exceed the budget
  void add(IndexEntry entry) {
    long limit = query.limit();
    if (limit > 0 && rows.size() > limit && (rows.size() / 2 >= limit || budget.isUsedUp())) {
      sortAndCut();
    }
    boolean byValue = query.sort().target() == SortTarget.VALUE;
    byte[] raw = byValue ? from.value(entry.modMain(), entry.modSub()) : null;
    Row row = new Row(entry.copy(), raw, raw == null ? null : WireKeyValue.parse(raw));
    budget.take(row.bytes());
    rows.add(row);
    added++;
  }

  /// The number of keys that were added, those beyond the limit too.
  long added() {
    return added;
  }

  /// The rows in their order, up to the limit. Their budget is free again.
  List<Row> finish() {
    sortAndCut();
    rows.forEach(row -> budget.giveBack(row.bytes()));
    boolean byKey = query.sort().target() == SortTarget.KEY;
    return byKey ? rows.reversed() : rows;
  }

  private void sortAndCut() {
    Comparator<Row> order =
        switch (query.sort().target()) {
          case VERSION -> Comparator.comparingLong(row -> row.entry.version());
          case CREATE -> Comparator.comparingLong(row -> row.entry.create());
          case MOD -> Comparator.comparingLong(row -> row.entry.modMain());
          case VALUE -> SortedEntries::compareValues;
          case KEY -> null;
        };
    if (order != null) {
      rows.sort(query.sort().order() == SortOrder.DESCEND ? order.reversed() : order);
    }
    if (query.limit() > 0 && rows.size() > query.limit()) {
      int limit = (int) query.limit();
      // The descending order by key wants the last ones.
      List<Row> cut =
          order == null ? rows.subList(0, rows.size() - limit) : rows.subList(limit, rows.size());
      cut.forEach(row -> budget.giveBack(row.bytes()));
      cut.clear();
    }
  }

  private static int compareValues(Row a, Row b) {
    return Objects.requireNonNull(a.parsed).compareValue(Objects.requireNonNull(b.parsed));
  }
}
