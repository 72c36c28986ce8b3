package dev.etcdj.core.node;

import dev.etcdj.core.statemachine.apply.SnapshotInstaller;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.wal.Wal;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;

/// The opened WAL and store of a [CoreNode].
///
/// @param file the store's path, for error messages
/// @param installer creates the installer that replaces the state with a snapshot from the leader
/// @param onCheckpoint is called with a log index each time a checkpoint has made the store durable
///     up to that index
public record NodeStorage(
    long memberId,
    long clusterId,
    Log log,
    Backend backend,
    Path file,
    BiFunction<ReplicatedState, WatchHub, SnapshotInstaller> installer,
    LongConsumer onCheckpoint) {
  /// The Raft log, as recovered from the WAL at startup.
  ///
  /// @param memory holds the hard state, the newest snapshot record and the entries after `applied`
  /// @param applied the index of the last entry that the store contains (etcd's consistent index)
  /// @param compactedIndex the WAL holds the entries above this index
  /// @param appliedChanges the configuration change entries whose index is above the index of the
  ///     newest snapshot record, and at most `applied`
  /// @param firstStart whether this member has never acknowledged an entry to a leader
  public record Log(
      Wal wal,
      MemoryLog memory,
      long applied,
      long compactedIndex,
      List<Entry> appliedChanges,
      boolean firstStart) {}
}
