package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import java.util.HashMap;
import java.util.Map;

/// Backs off from a follower that cannot take a snapshot, as when its disk is full. Raft sends the
/// next one at the first heartbeat after it hears of the failure, so it hears of it later.
///
/// The first failure is reported at once. Each further one in a row waits an election timeout
/// longer, up to [#MAX_PAUSE_ELECTIONS].
@OwnedBy("raft-loop")
final class SnapshotRetries {
  private static final int MAX_PAUSE_ELECTIONS = 5;

  private final RawNode node;
  private final int electionTicks;

  /// By follower, the election timeouts that its next failure waits.
  private final Map<Long, Integer> nextPauses = new HashMap<>();

  /// By follower, the ticks until its failure is reported.
  private final Map<Long, Integer> ticksLeft = new HashMap<>();

  SnapshotRetries(RawNode node, int electionTicks) {
    this.node = node;
    this.electionTicks = electionTicks;
  }

  /// A snapshot leaves, to which a failure that still waits does not apply.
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
