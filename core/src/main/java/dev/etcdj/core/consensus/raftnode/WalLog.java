package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.LogReader;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.wal.WalReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gives Raft read access to the durable log. The newest entries are in a [MemoryLog], and the
/// older ones only in the WAL (ADR 40).
///
/// ```
/// compacted │ in the WAL: committed │ also in memory: not applied, or not sent │
///           firstIndex              memory.firstIndex                  lastIndex
/// ```
///
/// The Raft loop never waits for the WAL. If Raft requests entries that are not in memory, this
/// class starts an asynchronous read and returns no entries. Raft repeats the request when the read
/// has finished. The entries are then returned once and not cached. If a read for a follower fails,
/// the log is compacted, so that the follower gets a snapshot instead.
///
/// Invariants: compactedIndex ≤ applied, and compactedIndex < memory.firstIndex.
@OwnedBy("raft-loop")
public final class WalLog implements LogReader {
  private static final Logger LOG = LoggerFactory.getLogger(WalLog.class);

  /// The maximum number of WAL reads that are in progress or whose result Raft has not taken yet. A
  /// follower that needs a further read must wait.
  private static final int MAX_READS = 4;

  private final MemoryLog memory;
  private final WalReader wal;
  private final long readBytes;

  /// The WAL reads that are in progress or whose result Raft has not taken yet, keyed by the index
  /// of their first entry.
  private final Map<Long, CompletableFuture<List<Entry>>> reads = new HashMap<>();

  private long compactedIndex;
  private long compactedTerm;
  private long applied;
  private Runnable onLoaded = () -> {};
  private Supplier<ConfState> confState = () -> ConfState.EMPTY;

  /// @param memory the in-memory log, whose snapshot is the WAL's newest snapshot record
  /// @param compactedIndex the index after which the log starts: the index of that snapshot record,
  ///     or the index of an older entry that `wal` still holds
  /// @param applied the index of the last entry that the store has applied
  /// @param readBytes the size limit of one WAL read
  public WalLog(
      MemoryLog memory, WalReader wal, long compactedIndex, long applied, long readBytes) {
    this.memory = memory;
    this.wal = wal;
    this.compactedIndex = compactedIndex;
    this.compactedTerm =
        compactedIndex == memory.snapshot().index()
            ? memory.snapshot().term()
            : wal.term(compactedIndex);
    this.applied = applied;
    this.readBytes = readBytes;
  }

  /// @param onLoaded is called, on any thread, when a WAL read has finished
  /// @param confState returns the cluster configuration as of the last applied entry
  void connect(Runnable onLoaded, Supplier<ConfState> confState) {
    this.onLoaded = onLoaded;
    this.confState = confState;
  }

  MemoryLog memory() {
    return memory;
  }

  /// Returns the applied index. A snapshot that is still being installed counts as applied.
  long applied() {
    return applied;
  }

  void appliedTo(long index) {
    applied = Math.max(applied, index);
  }

  /// Replaces the whole log with a leader's snapshot.
  void applySnapshot(Snapshot snapshot) {
    if (memory.applySnapshot(snapshot) == MemoryLog.Change.DONE) {
      compactedIndex = snapshot.index();
      compactedTerm = snapshot.term();
      appliedTo(snapshot.index());
    }
  }

  /// Compacts the log up to the applied entry at `index`. A follower that lacks that entry then
  /// needs a snapshot.
  void compact(long index) {
    if (index > compactedIndex && term(index) instanceof Term(long term)) {
      compactedIndex = index;
      compactedTerm = term;
      memory.compact(index);
    }
  }

  /// Discards the results of WAL reads that Raft has not taken, and compacts the log past the
  /// entries whose WAL segments have been deleted.
  void tick() {
    reads.values().removeIf(CompletableFuture::isDone);
    compactDeleted();
  }

  private void compactDeleted() {
    long oldest = wal.firstIndex();
    if (oldest > firstIndex()) {
      // Sending an entry requires the term of the entry before it. That term is unknown for the
      // WAL's oldest entry, so the oldest entry is compacted too.
      compact(Math.min(oldest, applied));
    }
  }

  /// Returns whether a WAL read is in progress, or has a result that Raft has not taken yet.
  boolean isReading() {
    return !reads.isEmpty();
  }

  @Override
  public boolean isInMemory(long index) {
    return index >= memory.firstIndex();
  }

  @Override
  public boolean load(long index) {
    return isInMemory(index) || !loaded(index).isEmpty();
  }

  @Override
  public @Nullable List<Entry> entries(long lo, long hi, long maxBytes) {
    if (isInMemory(lo)) {
      return memory.entries(lo, hi, maxBytes);
    }
    List<Entry> all = lo < firstIndex() ? List.of() : loaded(lo);
    if (all.isEmpty()) {
      return lo < firstIndex() ? null : all;
    }
    int count = 1;
    for (long bytes = all.getFirst().size(); count < Math.min(all.size(), hi - lo); count++) {
      bytes += all.get(count).size();
      if (bytes > maxBytes) {
        break;
      }
    }
    reads.remove(lo);
    if (count < all.size()) {
      List<Entry> rest = List.copyOf(all.subList(count, all.size()));
      reads.putIfAbsent(lo + count, CompletableFuture.completedFuture(rest));
    }
    return List.copyOf(all.subList(0, count));
  }

  /// Returns the entries from `index` on if a WAL read has already loaded them, and otherwise an
  /// empty list. Starts that read if it has not started and fewer than [#MAX_READS] reads exist.
  private List<Entry> loaded(long index) {
    CompletableFuture<List<Entry>> read = reads.get(index);
    if (read == null && reads.size() < MAX_READS) {
      read = wal.readLater(index, memory.firstIndex(), readBytes);
      reads.put(index, read);
      var _ = read.whenComplete((_, _) -> onLoaded.run());
    }
    if (read == null || !read.isDone()) {
      return List.of();
    }
    if (!read.isCompletedExceptionally() && !read.resultNow().isEmpty()) {
      return read.resultNow();
    }
    reads.remove(index);
    readFailed(index, read.isCompletedExceptionally() ? read.exceptionNow() : null);
    return List.of();
  }

  /// Handles a failed WAL read of the entry at `index`. If the entry has been applied, the log is
  /// compacted, so that the follower gets a snapshot. Otherwise this member needs the entry itself,
  /// so the method throws and the member stops.
  ///
  /// @param failure the read's exception, or null if the entry's segment was deleted
  private void readFailed(long index, @Nullable Throwable failure) {
    if (index > applied) {
      if (failure instanceof StorageException storageFailure) {
        throw storageFailure;
      }
      throw new InvariantViolation("the WAL has lost entry " + index + " before it was applied");
    }
    compactDeleted();
    if (index < firstIndex()) {
      return;
    }
    LOG.atWarn()
        .addKeyValue("index", index)
        .addKeyValue("error", failure == null ? "its segment was deleted" : failure.getMessage())
        .log("cannot read an entry from the WAL; the follower gets a snapshot");
    compact(applied);
  }

  @Override
  public Terms term(long index) {
    if (isInMemory(index + 1)) {
      return memory.term(index);
    }
    if (index <= compactedIndex) {
      return index == compactedIndex ? new Term(compactedTerm) : new Compacted();
    }
    long term = wal.term(index);
    return term < 0 ? new Compacted() : new Term(term);
  }

  @Override
  public long firstIndex() {
    return compactedIndex + 1;
  }

  @Override
  public long lastIndex() {
    return memory.lastIndex();
  }

  @Override
  public InitialState initialState() {
    return memory.initialState();
  }

  /// Returns a snapshot at the applied index that has only metadata, or null if the term of that
  /// index is unknown. The data is added when the snapshot is sent: the follower receives the
  /// store's contents, which are at least as new as this index.
  @Override
  public @Nullable Snapshot snapshot() {
    return term(applied) instanceof Term(long term)
        ? new Snapshot(applied, term, confState.get(), Bytes.EMPTY)
        : null;
  }
}
