package dev.etcdj.core.statemachine.apply;

import dev.etcdj.raft.log.Snapshot;

/// Swaps the stores for a leader's snapshot (RAFT-155).
@FunctionalInterface
public interface SnapshotInstaller {
  /// Replaces what [ReplicatedState] holds by the contents stored under the snapshot's index. Apply
  /// loop only, between entries; readers may see the old stores until it returns.
  ///
  /// @return false when it was cut off because the member ends: nothing may be applied any more
  boolean install(Snapshot snapshot);
}
