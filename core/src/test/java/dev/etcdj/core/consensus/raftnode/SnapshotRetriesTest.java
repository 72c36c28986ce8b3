package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a follower that refuses every snapshot is offered them less and less often, but at
/// least every five election timeouts. Method: member 3 responds to the heartbeat of each tick.
class SnapshotRetriesTest {
  @Test
  void thePausesGrowUpToALimit() {
    LoopHarness node = new LoopHarness(1L, 2L, 3L);
    RaftLoopTest.electAgainstTwo(node);
    node.sync();
    long term = node.loop.view().term();
    node.loop.step(new Message.AppendResponse(2, 1, term, 1, false, 0, 0));
    node.settle();
    node.apply();
    node.walLog.compact(1);

    List<Integer> offeredAtTicks = new ArrayList<>();
    for (int tick = 0; tick < 210; tick++) {
      node.sent.clear();
      node.tick(1);
      node.loop.step(new Message.HeartbeatResponse(3, 1, term, Bytes.EMPTY));
      node.settle();
      if (node.sent.stream().anyMatch(Message.InstallSnapshot.class::isInstance)) {
        offeredAtTicks.add(tick);
        node.loop.reportSnapshot(3, true);
        node.settle();
      }
    }
    assertEquals(List.of(0, 1, 11, 31, 61, 101, 151, 201), offeredAtTicks);
  }
}
