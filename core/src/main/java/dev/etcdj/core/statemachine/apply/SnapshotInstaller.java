package dev.etcdj.core.statemachine.apply;

import dev.etcdj.raft.log.Snapshot;

/// Replaces the replicated state with a snapshot from the leader (RAFT-155).
@FunctionalInterface
public interface SnapshotInstaller {
  /// Replaces the contents of `ReplicatedState` with the data that this member received and saved
  /// for `snapshot`. Runs on the apply loop, between entries. Readers may see the old state until
  /// this method returns.
  ///
  /// @return false if a shutdown aborted the installation; no entry may be applied after that
  boolean install(Snapshot snapshot);
}
