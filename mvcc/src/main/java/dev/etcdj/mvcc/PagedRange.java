package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.etcdj.mvcc.backend.PinnedValues;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.check.Check;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The answer to a [RangeQuery] of any size. It was measured at one revision, and its key-values
/// are read at that revision a page at a time. It holds no view of the store between two pages, so
/// its reader may wait for a client. Thread-safe.
public final class PagedRange {
  /// The answer to a transaction that only reads.
  public record Txn(long revision, boolean succeeded, List<PagedRange> ranges) {}

  private static final int PAGE_BYTES = 64 << 10;

  /// Each list has a thread, and together they would take the cores from the writes. So they read
  /// their pages in turn, on half of the cores. No permit is held while a client is awaited.
  private static final Semaphore READERS =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), true);

  /// A [Row] and its slot in the list.
  private static final int ROW_BYTES = 40;

  /// A key-value of a sorted answer: the place where it is stored, or its wire form.
  private record Row(long main, int sub, byte @Nullable [] keyValue) {}

  final KvStore store;
  private final RangeQuery query;
  private final long revision;
  private final RangeReader.Totals totals;

  /// Null for an answer in key order, which the index can continue at any key.
  private final @Nullable List<Row> sorted;

  /// Set before the first page is read.
  private @Nullable CompactionHold hold;

  private int size;
  private long fieldBytes;
  private long sortedBytes;
  private int longest;

  /// Measures the answer.
  PagedRange(KvStore store, SnapshotReadTxn txn, RangeQuery asked, ReadBudget budget) {
    this.store = store;
    this.revision = txn.revision();
    this.query = asked.revision() > 0 ? asked : asked.withRevision(revision);
    this.sorted = asked.sort().isKeyOrder() ? null : new ArrayList<>();
    this.totals = new RangeReader(txn, asked, budget, new Measure(txn, budget)).run();
  }

  private final class Measure implements RangeReader.Collector {
    private final SnapshotReadTxn txn;
    private final ReadBudget budget;
    private final PinnedValues one = new PinnedValues();

    Measure(SnapshotReadTxn txn, ReadBudget budget) {
      this.txn = txn;
      this.budget = budget;
    }

    @Override
    public void addStored(long main, int sub) {
      one.clear();
      txn.pin(main, sub, one);
      count(one.size() == 0 ? 0 : one.length(0));
      if (sorted != null) {
        keep(ROW_BYTES);
        sorted.add(new Row(main, sub, null));
      }
    }

    @Override
    public void add(byte[] keyValue) {
      count(keyValue.length);
      if (sorted != null) {
        keep((long) ROW_BYTES + ReadBudget.ARRAY_BYTES + keyValue.length);
        sorted.add(new Row(0, 0, keyValue));
      }
    }

    private void keep(long bytes) {
      budget.take(bytes);
      sortedBytes += bytes;
    }

    private void count(int length) {
      // A key takes no heap here. The charge bounds the time for a transaction that lists the whole
      // store again and again: the budget lasts for several times the keys that fit into the index.
      budget.take(1);
      size++;
      longest = Math.max(longest, length);
      fieldBytes += 1L + CodedOutputStream.computeUInt32SizeNoTag(length) + length;
    }

    @Override
    public int size() {
      return size;
    }
  }

  /// See [dev.etcdj.mvcc.txn.RangeResult#revision].
  public long revision() {
    return revision;
  }

  /// See [dev.etcdj.mvcc.txn.RangeResult#count].
  public long count() {
    return totals.count();
  }

  /// See [dev.etcdj.mvcc.txn.RangeResult#more].
  public boolean more() {
    return totals.more();
  }

  /// The length of all key-values as a repeated protobuf field with a tag of one byte.
  public long fieldBytes() {
    return fieldBytes;
  }

  /// The heap that holds the order of a sorted answer.
  public long sortedBytes() {
    return sortedBytes;
  }

  /// The most heap that one page takes.
  public long maxPageBytes() {
    return (long) PAGE_BYTES + longest;
  }

  /// @return whether its revision is still there
  boolean use(CompactionHold held, long compacted) {
    hold = held;
    return query.revision() >= compacted;
  }

  private <T> T read(Function<SnapshotReadTxn, T> page) {
    READERS.acquireUninterruptibly();
    try {
      return hold == null ? store.read(page) : hold.read(page);
    } finally {
      READERS.release();
    }
  }

  /// Begins at the first key-value.
  public Cursor cursor() {
    return new Cursor();
  }

  /// One pass over the answer. One thread at a time.
  public final class Cursor {
    private int sent;
    private ByteString from = query.key();

    private Cursor() {}

    /// The next key-values in wire form; none after the last.
    ///
    /// @throws dev.etcdj.proto.status.EtcdException COMPACTED if a compaction has passed the
    ///     revision
    public List<byte[]> nextPage() {
      if (sent == size) {
        return List.of();
      }
      List<byte[]> page = sorted == null ? nextKeys() : read(txn -> nextRows(txn, sorted));
      Check.that(!page.isEmpty(), "a range has lost keys at revision %d", query.revision());
      sent += page.size();
      return page;
    }

    private List<byte[]> nextKeys() {
      RangeQuery rest =
          new RangeQuery(
              from,
              query.rangeEnd(),
              query.revision(),
              size - sent,
              query.sort(),
              query.filter(),
              query.keysOnly(),
              false);
      List<byte[]> page = read(txn -> RangeReader.readChunk(txn, rest, PAGE_BYTES, false)).kvs();
      if (!page.isEmpty()) {
        byte[] last = WireKeyValue.parse(page.getLast()).keyBytes();
        from = ByteString.copyFrom(Arrays.copyOf(last, last.length + 1));
      }
      return page;
    }

    private List<byte[]> nextRows(ReadTxn txn, List<Row> rows) {
      if (query.revision() < txn.compacted()) {
        throw RpcError.COMPACTED.exception();
      }
      List<byte[]> page = new ArrayList<>();
      for (long bytes = 0; bytes < PAGE_BYTES && sent + page.size() < size; ) {
        Row row = rows.get(sent + page.size());
        page.add(row.keyValue != null ? row.keyValue : txn.value(row.main, row.sub));
        bytes += ReadBudget.ARRAY_BYTES + page.getLast().length;
      }
      return page;
    }
  }
}
