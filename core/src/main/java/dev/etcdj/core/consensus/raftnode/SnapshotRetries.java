package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import java.util.HashMap;
import java.util.Map;

/// Delays the retries of a snapshot for a follower that cannot accept it, for example because its
/// disk is full. Raft sends the next snapshot at the first heartbeat after it learns of the
/// failure, so this class delays reporting the failure to Raft.
///
/// The first failure is reported immediately. The delay grows by one election timeout with each
/// further consecutive failure, up to [#MAX_PAUSE_ELECTIONS] election timeouts.
@OwnedBy("raft-loop")
final class SnapshotRetries {
  private static final int MAX_PAUSE_ELECTIONS = 5;

  private final RawNode node;
  private final int electionTicks;

  /// For each follower, the number of election timeouts to wait before its next failed snapshot is
  /// reported to Raft.
  private final Map<Long, Integer> nextPauses = new HashMap<>();

  /// For each follower whose snapshot has failed, the number of ticks until the failure is reported
  /// to Raft.
  private final Map<Long, Integer> ticksLeft = new HashMap<>();

  SnapshotRetries(RawNode node, int electionTicks) {
    this.node = node;
    this.electionTicks = electionTicks;
  }

  /// Records that a new snapshot is being sent to follower `to`. This cancels any delayed report of
  /// an earlier failure, because Raft would attribute that failure to the new snapshot.
  void sending(long to) {
    ticksLeft.remove(to);
  }

  void sent(long to, boolean failed) {
    int pause = failed ? nextPauses.getOrDefault(to, 0) : 0;
    if (failed) {
      nextPauses.put(to, Math.min(pause + 1, MAX_PAUSE_ELECTIONS));
    } else {
      nextPauses.remove(to);
    }
    if (pause == 0) {
      node.reportSnapshot(to, failed);
    } else {
      ticksLeft.put(to, pause * electionTicks);
    }
  }

  void removed(long id) {
    nextPauses.remove(id);
  }

  void tick() {
    ticksLeft.replaceAll((_, ticks) -> ticks - 1);
    ticksLeft.forEach(
        (to, ticks) -> {
          if (ticks == 0) {
            node.reportSnapshot(to, true);
          }
        });
    ticksLeft.values().removeIf(ticks -> ticks == 0);
  }
}
