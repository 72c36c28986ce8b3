package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.compaction.CompactionMarks;
import dev.etcdj.mvcc.compaction.Compactor;
import dev.etcdj.mvcc.hash.BackendHash;
import dev.etcdj.mvcc.hash.StoreHash;
import dev.etcdj.mvcc.index.IndexRange;
import dev.etcdj.mvcc.index.IndexView;
import dev.etcdj.mvcc.index.KeyIndex;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.mvcc.txn.RangeCost;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.proto.check.Check;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.status.RpcError;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The versioned store. One writer (the apply loop), any number of readers without locks, and the
/// compaction thread behind both.
///
/// Other threads may take the apply loop's turn, one at a time: what is checked is that no write
/// begins while another is open.
public final class KvStore implements AutoCloseable {
  /// A tombstone's row without the deleted key: the marked revision, and the key's tag and length.
  private static final int TOMBSTONE_BYTES = RevisionKey.BYTES + 4;

  private final Backend backend;
  private final LeaseAttachments leases;
  private final EventSink events;
  private final Options options;

  @OwnedBy("apply-loop")
  private final KeyIndex index;

  private final CompactionHashes hashes = new CompactionHashes();
  final Compactor compactor;
  private final BboltSize bboltSize;
  private final IndexPruner pruner;

  /// Written by the apply loop, read by every reader.
  private volatile StoreState state;

  @OwnedBy("apply-loop")
  private @Nullable StoreWrite open;

  /// Receives the events of each committed revision, in order, on the apply loop, after the
  /// revision is readable.
  @FunctionalInterface
  public interface EventSink {
    void committed(long revision, List<StoreEvent> events);
  }

  /// @param compactionBatchLimit entries per slice of physical compaction (LIM-23)
  /// @param compactionSleepNanos pause between slices
  /// @param nanoClock monotonic
  /// @param wake tells the runner of [#doWork] that there is work
  /// @param mostIndexBytes memory for keys and their changes, beyond which a store is not opened
  /// @param maxResultBytes the key-values that one write may return
  public record Options(
      int compactionBatchLimit,
      long compactionSleepNanos,
      LongSupplier nanoClock,
      Runnable wake,
      StoreMetrics metrics,
      long mostIndexBytes,
      long maxResultBytes) {
    /// For a store that nobody measures, of any size.
    public Options(
        int compactionBatchLimit,
        long compactionSleepNanos,
        LongSupplier nanoClock,
        Runnable wake) {
      this(
          compactionBatchLimit,
          compactionSleepNanos,
          nanoClock,
          wake,
          StoreMetrics.NONE,
          Long.MAX_VALUE,
          Long.MAX_VALUE);
    }
  }

  /// Held for a slice of compaction, so that closing waits for it.
  private final ReentrantLock compacting = new ReentrantLock();

  /// Set by the apply loop under `compacting`, read by any thread.
  private volatile boolean closed;

  private KvStore(
      Backend backend,
      LeaseAttachments leases,
      EventSink events,
      Options options,
      RestoredState restored) {
    this.backend = backend;
    this.leases = leases;
    this.events = events;
    this.options = options;
    this.index = restored.index();
    this.bboltSize = new BboltSize(restored.pages());
    CompactionMarks marks = restored.marks();
    this.state = new StoreState(index.freeze(), restored.revision(), marks.compacted());
    this.pruner = new IndexPruner(index, marks.finished(), options.nanoClock(), options.metrics());
    this.compactor =
        new Compactor(
            backend,
            () -> state.index(),
            this::revision,
            new CompactionListener(options.metrics(), hashes, bboltSize),
            options.compactionBatchLimit(),
            options.compactionSleepNanos(),
            options.nanoClock(),
            options.wake(),
            marks.finished());
    if (marks.scheduled() > marks.finished()) {
      compactor.resume(marks.scheduled());
    }
  }

  /// Opens over `backend`: rebuilds the index, reports the live keys' leases to `leases`
  /// (LEASE-24), resumes an interrupted compaction (KV-107).
  ///
  /// @throws StorageException if a stored row cannot be read
  /// @throws IndexTooLargeException if there are more than fit into memory
  public static KvStore open(
      Backend backend, LeaseAttachments leases, EventSink events, Options options) {
    return new KvStore(
        backend,
        leases,
        events,
        options,
        RestoredState.load(backend, leases, options.mostIndexBytes()));
  }

  /// Current main revision; 1 for an empty store.
  public long revision() {
    return state.revision();
  }

  /// Compacted revision; -1 before the first compaction.
  public long compactedRevision() {
    return state.compacted();
  }

  /// Any thread.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED
  public RangeResult range(RangeQuery query) {
    return range(query, Long.MAX_VALUE);
  }

  /// As [#range(RangeQuery)], within `maxHeapBytes` and one more key-value.
  ///
  /// @throws ReadTooLargeException if the answer needs more
  public RangeResult range(RangeQuery query, long maxHeapBytes) {
    return timed(() -> read(txn -> RangeReader.read(txn, query, new ReadBudget(maxHeapBytes))));
  }

  /// The next keys of a range that is read in chunks: as [#range], but it also ends with the
  /// key-value that exceeds `maxBytes`. Any thread.
  ///
  /// @param query in key order
  /// @param counts if false, `count` is only the number of keys returned. At an older revision a
  ///     count visits every key near one that has changed since, which costs more than a chunk
  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED
  public RangeResult rangeChunk(RangeQuery query, long maxBytes, boolean counts) {
    return timed(() -> read(txn -> RangeReader.readChunk(txn, query, maxBytes, counts)));
  }

  /// What [#range] will touch at most; costs O(log n) itself. Any thread.
  public RangeCost estimate(RangeQuery query) {
    return RangeReader.cost(state, query);
  }

  /// The heap that apply needs to delete `keys` keys whose lengths add up to `keyBytes`: their
  /// tombstones, and the copy of their part of the index.
  public static long deletionHeapBytes(long keys, long keyBytes) {
    return 220 * keys + 2 * keyBytes;
  }

  /// The same for the keys that a range holds now. The count ends soon after `maxBytes`. Any
  /// thread.
  public long deletionHeapBytes(ByteString key, ByteString rangeEnd, long maxBytes) {
    long[] bytes = {0};
    readableState()
        .index()
        .scan(
            IndexRange.of(key, rangeEnd),
            IndexView.NEWEST,
            entry -> {
              bytes[0] += deletionHeapBytes(1, entry.keyLength());
              return bytes[0] <= maxBytes;
            });
    return bytes[0];
  }

  /// The bytes of the rows that a delete of the range would add now, before compression. Any
  /// thread.
  public long tombstoneBytes(ByteString key, ByteString rangeEnd) {
    long[] bytes = {0};
    // A closed store does not refuse, because the delete is applied to its successor.
    state
        .index()
        .scan(
            IndexRange.of(key, rangeEnd),
            IndexView.NEWEST,
            entry -> {
              bytes[0] += TOMBSTONE_BYTES + entry.keyLength();
              return true;
            });
    return bytes[0];
  }

  /// The same answer as [#range] gives, its values left where they are. For large ones; to be
  /// closed soon. Any thread.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED
  /// @throws ReadTooLargeException if the list of the keys needs more than `maxHeapBytes`
  public RangeView openRange(RangeQuery query, long maxHeapBytes) {
    return timed(() -> openView(txn -> RangeReader.open(txn, query, new ReadBudget(maxHeapBytes))));
  }

  /// The same answer as [#range] gives, to be read in pages. Any thread.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED
  /// @throws ReadTooLargeException if sorting needs more than `maxHeapBytes`
  public PagedRange pageRange(RangeQuery query, long maxHeapBytes) {
    return read(txn -> new PagedRange(this, txn, query, new ReadBudget(maxHeapBytes)));
  }

  /// @param reader makes what closes the transaction
  private <T> T openView(Function<SnapshotReadTxn, T> reader) {
    while (true) {
      StoreState now = readableState();
      SnapshotReadTxn txn = new SnapshotReadTxn(now, backend);
      boolean whole = false;
      try {
        T answer = reader.apply(txn);
        whole = !txn.rowsGone();
        if (whole) {
          return answer;
        }
      } finally {
        if (!whole) {
          txn.close();
        }
      }
      explainRowsGone(now);
    }
  }

  private <T> T timed(Supplier<T> range) {
    options.metrics().ranged();
    long began = options.nanoClock().getAsLong();
    boolean success = false;
    try {
      T answer = range.get();
      success = true;
      return answer;
    } finally {
      options.metrics().ranged(options.nanoClock().getAsLong() - began, success);
    }
  }

  /// Runs a transaction that holds only ranges against one consistent state (KV-94). Any thread.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED
  /// @throws ReadTooLargeException if the answer needs more than `maxHeapBytes`
  public OpResult.Nested readOnlyTxn(Txn request, long maxHeapBytes) {
    return read(
        txn -> {
          ReadBudget budget = new ReadBudget(maxHeapBytes);
          TxnPlan plan = TxnPlan.of(txn, request);
          List<OpResult> responses =
              ranges(txn, plan, query -> new OpResult.Range(RangeReader.read(txn, query, budget)));
          return new OpResult.Nested(txn.revision(), plan.succeeded(), responses);
        });
  }

  /// The same answer as [#readOnlyTxn] gives, its values left where they are. For large ones; to be
  /// closed soon. Any thread.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED
  /// @throws ReadTooLargeException as [#openRange] does
  public TxnView openTxn(Txn request, long maxHeapBytes) {
    return openView(
        txn -> {
          ReadBudget budget = new ReadBudget(maxHeapBytes);
          TxnPlan plan = TxnPlan.of(txn, request);
          return new TxnView(
              txn,
              plan.succeeded(),
              ranges(txn, plan, query -> RangeReader.open(txn, query, budget)));
        });
  }

  /// As [#pageRange], for a transaction that holds only ranges.
  public PagedRange.Txn pageTxn(Txn request, long maxHeapBytes) {
    return read(
        txn -> {
          ReadBudget budget = new ReadBudget(maxHeapBytes);
          TxnPlan plan = TxnPlan.of(txn, request);
          var ranges = ranges(txn, plan, query -> new PagedRange(this, txn, query, budget));
          return new PagedRange.Txn(txn.revision(), plan.succeeded(), ranges);
        });
  }

  private <T> List<T> ranges(ReadTxn txn, TxnPlan plan, Function<RangeQuery, T> reader) {
    WriteChecks.check(txn, leases, plan.ops());
    counted(plan.ops());
    List<T> answers = new ArrayList<>(plan.ops().size());
    for (TxnOp op : plan.ops()) {
      if (!(op instanceof TxnOp.Range range)) {
        throw new InvariantViolation("a read-only transaction holds " + op.getClass());
      }
      answers.add(reader.apply(range.query()));
    }
    return answers;
  }

  /// Counts an executed transaction and its ranges.
  void counted(List<TxnOp> ops) {
    for (TxnOp op : ops) {
      if (op instanceof TxnOp.Range) {
        options.metrics().ranged();
      }
    }
    if (ops.size() > 1) {
      options.metrics().ranTxn();
    }
  }

  /// Live keys. Any thread; costs O(log n).
  public long keyCount() {
    StoreState now = state;
    return now.index().count(IndexRange.all(), now.revision());
  }

  /// The keys and bytes by prefix, as they are now. Any thread.
  public StoreUsage usage() {
    return new StoreUsage(state);
  }

  /// Memory that keys and the changes they have had take, in bytes: values are not among it. Any
  /// thread.
  public long indexBytes() {
    return state.index().bytes();
  }

  /// About what the keys and their changes would take in etcd's file. Any thread.
  public long bboltBytes() {
    return bboltSize.bytes();
  }

  /// What one version of a key takes on average, uncompressed, or more: a revision that changed
  /// several keys counts as one.
  public long bytesPerVersion() {
    StoreState now = state;
    long versions = Math.max(keyCount(), now.revision() - Math.max(0, now.compacted()));
    return backend.logicalSizeBytes() / Math.max(1, versions);
  }

  /// Opens a write. Apply loop only; one at a time.
  public WriteTxn beginWrite() {
    Check.that(open == null, "two writes open");
    if (pruner.step(compactor.finished()) && !index.isPruning()) {
      // This write may change nothing, and then it publishes nothing.
      state = state.withIndex(index.freeze());
    }
    StoreWrite write =
        new StoreWrite(this, state, index, backend, leases, options.maxResultBytes());
    open = write;
    return write;
  }

  /// Sets the compacted revision, for readers at once and on disk with `batch`, and schedules the
  /// physical work, which begins when `batch` is published. Apply loop only; the write batches of
  /// all earlier entries are published.
  ///
  /// @return completes when the physical work is done; a crash may undo and repeat it until the
  ///     backend's next commit. On the compaction thread. Exceptionally when the store is closed
  ///     before, with the error that its readers get
  /// @throws dev.etcdj.proto.status.EtcdException COMPACTED, FUTURE_REV (KV-100)
  public CompletableFuture<Void> compact(long revision, WriteBatch batch) {
    Check.that(open == null || !open.hasChanged(), "compaction during a write");
    StoreState now = state;
    if (revision <= now.compacted()) {
      throw RpcError.COMPACTED.exception();
    }
    if (revision > now.revision()) {
      throw RpcError.FUTURE_REV.exception();
    }
    state = now.withCompacted(revision);
    return compactor.schedule(revision, now.compacted(), batch);
  }

  /// Opens a view of the whole store for a long read, such as a backup. Apply loop only; the write
  /// batches of all earlier entries are published.
  public SlicedView openSlicedView() {
    return new SlicedView(backend, state, this::indexUnlessClosed, compactor);
  }

  private IndexView indexUnlessClosed() {
    IndexView newest = state.index();
    if (closed) {
      throw new StorageException(
          Path.of("the store"), -1, "was closed or replaced by a snapshot while it was being read");
    }
    return newest;
  }

  /// Completes when the physical work of all compactions so far is done (KV-105), or as [#compact]
  /// does when the store is closed. Any thread.
  public CompletableFuture<Void> compactionIdle() {
    return compactor.idle();
  }

  /// Drops from the index, in a bounded step, what a finished compaction made unreachable. Every
  /// [#beginWrite] does a step, too; the apply loop may call this when it is idle.
  ///
  /// @return whether there is more to do
  public boolean compactIndexStep() {
    if (open != null || !pruner.step(compactor.finished())) {
      return false;
    }
    state = state.withIndex(index.freeze());
    return pruner.hasMore(compactor.finished());
  }

  /// KV-110..115. Any thread; slow.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException FUTURE_REV, COMPACTED
  public HashResult hash(long revision) {
    return timedHash(revision, true);
  }

  /// As [#hash], but it does not yield to writes.
  public HashResult hashAtFullSpeed(long revision) {
    return timedHash(revision, false);
  }

  private HashResult timedHash(long revision, boolean paced) {
    long began = options.nanoClock().getAsLong();
    HashResult result = hashAt(revision, paced);
    options.metrics().hashed(options.nanoClock().getAsLong() - began);
    return result;
  }

  private HashResult hashAt(long revision, boolean paced) {
    HashResult kept = revision > 0 ? hashes.at(revision) : null;
    if (kept != null) {
      return new HashResult(
          kept.hash(), kept.compactRevision(), kept.hashRevision(), state.revision());
    }
    // A compaction restarts the scan. Only the first scan pauses, so that the hash finishes.
    for (boolean pauses = paced; ; pauses = false) {
      StoreState now = state;
      long at = revision == 0 ? now.revision() : revision;
      if (at > now.revision()) {
        throw RpcError.FUTURE_REV.exception();
      }
      if (at > 0 && at < now.compacted()) {
        throw RpcError.COMPACTED.exception();
      }
      StoreHash hash = new StoreHash(backend, now.index(), at, now.compacted());
      boolean whole = hash.run(pauses, () -> state.compacted() == now.compacted());
      refuseWhenClosed();
      if (whole) {
        return new HashResult(hash.value(), now.compacted(), at, now.revision());
      }
    }
  }

  /// Hash of everything stored, keys or not (MAINT-10). Any thread; slow.
  public int hashAll() {
    long began = options.nanoClock().getAsLong();
    int hash = BackendHash.of(backend);
    refuseWhenClosed();
    options.metrics().hashedAll(options.nanoClock().getAsLong() - began);
    return hash;
  }

  /// Hashes of the newest completed compactions, oldest first (KV-114). Any thread.
  public List<HashResult> compactionHashes() {
    return hashes.all();
  }

  /// Stored changes with `fromMain` ≤ main ≤ `toMain` in revision order, until the visitor returns
  /// false; never past the current revision. What a compaction has removed is left out, so a caller
  /// that needs all of it checks [#compactedRevision] afterwards. No backend view is held while the
  /// visitor runs. Any thread.
  public void history(long fromMain, long toMain, HistoryVisitor visitor) {
    long endMain = Math.min(toMain, revision()) + 1;
    if (fromMain < endMain) {
      new HistoryReader(backend, visitor::visit).run(fromMain, 0, endMain, 0);
    }
  }

  /// As [#history], for the changes of one revision with `fromSub` ≤ sub < `toSub`.
  public void changesOf(long main, long fromSub, long toSub, HistoryVisitor visitor) {
    if (main <= revision() && fromSub < toSub) {
      new HistoryReader(backend, visitor::visit).run(main, fromSub, main, toSub);
    }
  }

  /// Receives one change; returns whether to go on.
  @FunctionalInterface
  public interface HistoryVisitor {
    boolean visit(StoreEvent event);
  }

  /// Wire-form value of `key` at `revision`, or null (also when compacted): prev_kv of watch
  /// events. Any thread.
  public byte @Nullable [] valueAt(ByteString key, long revision, CachedValues cache) {
    return read(txn -> txn.valueAt(key, revision, cache)).orElse(null);
  }

  /// Runs `query` on the newest state, again if a compaction took rows away under it.
  <T> T read(Function<SnapshotReadTxn, T> query) {
    while (true) {
      StoreState now = readableState();
      try (SnapshotReadTxn txn = new SnapshotReadTxn(now, backend)) {
        T answer = query.apply(txn);
        if (!txn.rowsGone()) {
          return answer;
        }
      }
      explainRowsGone(now);
    }
  }

  /// Returns when a compaction is why a read of `now` missed rows: it is to be done again.
  private void explainRowsGone(StoreState now) {
    refuseWhenClosed();
    Check.that(
        state.compacted() != now.compacted(), "a value is missing at revision %s", now.revision());
  }

  /// Agent step of the compaction thread: one slice when due.
  public boolean doWork() {
    compacting.lock();
    try {
      return !closed && compactor.doWork();
    } finally {
      compacting.unlock();
    }
  }

  /// Nanoseconds until [#doWork] has something to do, [Long#MAX_VALUE] for nothing. Its thread
  /// only.
  public long nanosUntilDue() {
    return closed ? Long.MAX_VALUE : compactor.nanosUntilDue();
  }

  private StoreState readableState() {
    StoreState now = state;
    if (closed && now.index().count(IndexRange.all(), now.revision()) == 0) {
      refuseWhenClosed(); // its index may be discarded
    }
    return now;
  }

  /// A reader that finds rows gone because another store took this one's place: its client may ask
  /// again.
  private void refuseWhenClosed() {
    if (closed) {
      throw RpcError.LEADER_CHANGED.exception();
    }
  }

  /// Ends use of the store; the backend stays open, being its owner's, and its contents may be
  /// replaced once this returns. What compaction has not done yet is resumed at the next open;
  /// whoever waits for it, and readers that come too late, are refused.
  @Override
  public void close() {
    Check.that(open == null, "closed with a write open");
    compacting.lock();
    closed = true;
    compacting.unlock();
    // Without the lock, because those who wait run their own code.
    compactor.end(RpcError.LEADER_CHANGED.exception());
  }

  /// Frees the index of a closed store, because the heap may not hold its successor's beside it.
  public void discardIndex() {
    Check.that(closed, "the index of an open store is discarded");
    index.discard();
    state = state.withIndex(index.freeze());
  }

  /// A write that changed something was published by the backend.
  void publish(long revision, List<StoreEvent> changes) {
    state = new StoreState(index.freeze(), revision, state.compacted());
    open = null;
    bboltSize.appended(changes);
    events.committed(revision, changes);
  }

  /// The open write ended without a change.
  void endUnchanged() {
    open = null;
  }
}
