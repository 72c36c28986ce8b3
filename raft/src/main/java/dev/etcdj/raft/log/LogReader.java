package dev.etcdj.raft.log;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The durable part of the log as raft reads it (RAFT-5). Thread: the one that drives the node.
public interface LogReader {
  /// What a node starts with.
  record InitialState(HardState hardState, ConfState confState) {}

  /// The answer when a term is asked for.
  sealed interface Terms permits Term, Compacted, Unavailable {}

  /// The term asked for.
  record Term(long term) implements Terms {}

  /// The index lies below what the log still holds.
  record Compacted() implements Terms {}

  /// The index lies above the last entry.
  record Unavailable() implements Terms {}

  /// Hard state and configuration as of the last stop.
  InitialState initialState();

  /// Entries `lo` ≤ index < `hi`, cut after `maxBytes` but at least one; null when compacted.
  ///
  /// Of entries that are not [in memory][#isInMemory] it may return fewer, and none while they are
  /// being loaded. The owner then calls `RawNode.entriesLoaded` when they have arrived.
  @Nullable List<Entry> entries(long lo, long hi, long maxBytes);

  /// Whether the entries from `index` on need no read of a disk. Uncommitted entries never do.
  default boolean isInMemory(long index) {
    return true;
  }

  /// Whether [#entries] would return the entry at `index` now. If not, this begins to load it.
  default boolean load(long index) {
    return true;
  }

  /// The term of the entry at `index`, answerable for firstIndex-1 ≤ index ≤ lastIndex.
  Terms term(long index);

  /// Index of the first entry that is held.
  long firstIndex();

  /// Index of the last entry that is held, firstIndex-1 when there is none.
  long lastIndex();

  /// The newest snapshot, or null when it is temporarily unavailable.
  @Nullable Snapshot snapshot();
}
