package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import java.util.HashMap;
import java.util.Map;

/// Backs off from a follower that cannot accept a snapshot, for example because its disk is full.
/// Raft sends the next snapshot at the first heartbeat after a failure is reported, so this class
/// delays the report.
///
/// The first failure is reported immediately. Each further consecutive failure is delayed by one
/// more election timeout, up to [#MAX_PAUSE_ELECTIONS].
@OwnedBy("raft-loop")
final class SnapshotRetries {
  private static final int MAX_PAUSE_ELECTIONS = 5;

  private final RawNode node;
  private final int electionTicks;

  /// For each follower, the number of election timeouts by which to delay its next failure report.
  private final Map<Long, Integer> nextPauses = new HashMap<>();

  /// For each follower, the number of ticks until its failure is reported.
  private final Map<Long, Integer> ticksLeft = new HashMap<>();

  SnapshotRetries(RawNode node, int electionTicks) {
    this.node = node;
    this.electionTicks = electionTicks;
  }

  /// Cancels a delayed failure report, because it does not apply to the new snapshot being sent.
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
