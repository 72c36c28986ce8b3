package dev.etcdj.raft.log;

import dev.etcdj.raft.check.RaftInvariantViolation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The newest durable entries, held in memory so that raft never waits for a disk (RAFT-5,
/// RAFT-6). This class makes nothing durable: the owner writes a batch to its write-ahead log
/// first and then adds it to this one.
///
/// With asynchronous storage writes the owner's order, for each [StorageAppend] that was made
/// durable, is: [#applySnapshot], [#setHardState], [#append], and only then step the responses
/// addressed to the node itself. Raft drops its own copy of the entries as soon as it steps the
/// [StorageAppendResponse] and reads them from this class from then on.
///
/// Invariants: entries are contiguous, `firstIndex` = compacted index + 1; the term at the
/// compacted index stays known; `bytes` is the sum of the entries' weights.
///
/// Thread: the one that drives the node (raft-loop).
///
/// [StorageAppend]: dev.etcdj.raft.message.Message.StorageAppend
/// [StorageAppendResponse]: dev.etcdj.raft.message.Message.StorageAppendResponse
public final class MemoryLog implements LogReader {
  /// How a request to shorten or replace the log ended.
  public enum Change {
    DONE,
    /// The index lies at or below what was compacted already.
    COMPACTED,
    /// The snapshot is not newer than the present one.
    OUT_OF_DATE
  }

  /// What an entry takes besides its data.
  private static final int ENTRY_OVERHEAD_BYTES = 64;

  /// The size of G1's regions in a small heap.
  private static final long REGION_BYTES = 1 << 20;

  private final EntryBuffer entries = new EntryBuffer(1);
  private long bytes;
  private long compactedTerm;
  private HardState hardState = HardState.EMPTY;
  private Snapshot snapshot = Snapshot.EMPTY;
  private @Nullable ConfState startConfState;

  /// An empty log of a node that was never started.
  public MemoryLog() {}

  @Override
  public InitialState initialState() {
    return new InitialState(
        hardState, startConfState == null ? snapshot.confState() : startConfState);
  }

  @Override
  public @Nullable List<Entry> entries(long lo, long hi, long maxBytes) {
    if (lo < entries.first()) {
      return null;
    }
    if (hi > entries.end()) {
      throw new RaftInvariantViolation(
          "entries up to %d asked for, the log ends at %d".formatted(hi, lastIndex()));
    }
    return entries.slice(lo, hi, maxBytes);
  }

  @Override
  public Terms term(long index) {
    if (index < entries.first()) {
      return index == entries.first() - 1 ? new Term(compactedTerm) : new Compacted();
    }
    return index < entries.end() ? new Term(entries.get(index).term()) : new Unavailable();
  }

  @Override
  public long firstIndex() {
    return entries.first();
  }

  @Override
  public long lastIndex() {
    return entries.end() - 1;
  }

  @Override
  public Snapshot snapshot() {
    return snapshot;
  }

  /// Memory that the entries take.
  public long bytes() {
    return bytes;
  }

  /// Memory that `entries` take.
  public static long weightOf(List<Entry> entries) {
    long sum = 0;
    for (int at = 0; at < entries.size(); at++) {
      sum += weightOf(entries.get(at));
    }
    return sum;
  }

  /// As [#weightOf], with what the collector adds to large entries. [#bytes] counts so.
  public static long heapBytesOf(List<Entry> entries) {
    long sum = 0;
    for (int at = 0; at < entries.size(); at++) {
      sum += heapBytesOf(entries.get(at));
    }
    return sum;
  }

  private static long heapBytesOf(Entry entry) {
    return ENTRY_OVERHEAD_BYTES + heapBytesOf(entry.data());
  }

  /// G1 gives whole regions to an array of half a region or more, so 1.1 MiB take two.
  public static long heapBytesOf(Bytes data) {
    int length = data.length();
    return length < REGION_BYTES / 2 ? length : (length / REGION_BYTES + 1) * REGION_BYTES;
  }

  private static long weightOf(Entry entry) {
    return ENTRY_OVERHEAD_BYTES + entry.data().length();
  }

  /// The hard state last set.
  public HardState hardState() {
    return hardState;
  }

  /// Replaces the hard state.
  public void setHardState(HardState state) {
    hardState = state;
  }

  /// Sets the configuration that a node starts with, where the application knows a newer one than
  /// the snapshot's: that of the applied index it starts with.
  public void setConfState(ConfState confState) {
    startConfState = confState;
  }

  /// Appends `added`, contiguous by index, in place of everything from its first index on. Entries
  /// that are compacted in this log are skipped.
  ///
  /// @throws RaftInvariantViolation when it would leave a gap
  public void append(List<Entry> added) {
    if (added.isEmpty() || added.getLast().index() < entries.first()) {
      return;
    }
    long from = added.getFirst().index();
    if (from > entries.end()) {
      throw new RaftInvariantViolation(
          "gap in the log: it ends at %d, appended from %d".formatted(lastIndex(), from));
    }
    int skipped = (int) Math.max(0, entries.first() - from);
    for (long index = from + skipped; index < entries.end(); index++) {
      bytes -= heapBytesOf(entries.get(index));
    }
    entries.truncateFrom(from + skipped);
    entries.append(added, skipped);
    for (int at = skipped; at < added.size(); at++) {
      bytes += heapBytesOf(added.get(at));
    }
  }

  /// Replaces everything by `replacement`.
  public Change applySnapshot(Snapshot replacement) {
    if (replacement.index() <= snapshot.index()) {
      return Change.OUT_OF_DATE;
    }
    snapshot = replacement;
    compactedTerm = replacement.term();
    entries.reset(replacement.index() + 1);
    bytes = 0;
    return Change.DONE;
  }

  /// Makes the snapshot that lagging members are sent, of the state as of `index`.
  ///
  /// @param index within the log
  /// @param confState the configuration in force at `index`
  public Change createSnapshot(long index, ConfState confState, Bytes data) {
    if (index <= snapshot.index()) {
      return Change.OUT_OF_DATE;
    }
    long term =
        switch (term(index)) {
          case Term known -> known.term();
          case Compacted ignored -> -1;
          case Unavailable ignored ->
              throw new RaftInvariantViolation(
                  "snapshot at %d, the log ends at %d".formatted(index, lastIndex()));
        };
    if (term < 0) {
      return Change.COMPACTED;
    }
    snapshot = new Snapshot(index, term, confState, data);
    return Change.DONE;
  }

  /// Drops entries up to and including `index`, whose term stays known. For a lagging member the
  /// caller must have these entries elsewhere, or a snapshot that covers them.
  ///
  /// @throws RaftInvariantViolation when `index` lies above the last entry
  public Change compact(long index) {
    if (index < entries.first()) {
      return Change.COMPACTED;
    }
    if (index > lastIndex()) {
      throw new RaftInvariantViolation(
          "compaction to %d, the log ends at %d".formatted(index, lastIndex()));
    }
    compactedTerm = entries.get(index).term();
    for (long dropped = entries.first(); dropped <= index; dropped++) {
      bytes -= heapBytesOf(entries.get(dropped));
    }
    entries.dropBelow(index + 1);
    return Change.DONE;
  }
}
