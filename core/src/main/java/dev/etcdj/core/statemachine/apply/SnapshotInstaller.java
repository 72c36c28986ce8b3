package dev.etcdj.core.statemachine.apply;

import dev.etcdj.raft.log.Snapshot;

/// Replaces the replicated state with a snapshot from the leader (RAFT-155).
@FunctionalInterface
public interface SnapshotInstaller {
  /// Replaces the contents of `ReplicatedState` with the data that was saved for the snapshot's
  /// index. Runs on the apply loop, between entries. Readers may see the old state until it
  /// returns.
  ///
  /// @return false if a shutdown aborted the install; no entry may be applied after that
  boolean install(Snapshot snapshot);
}
