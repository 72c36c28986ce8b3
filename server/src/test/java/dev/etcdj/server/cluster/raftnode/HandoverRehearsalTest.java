package dev.etcdj.server.cluster.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.statemachine.wire.RaftpbConfChangeCodec;
import org.junit.jupiter.api.Test;

/// Guarantee: the rehearsal goes the whole way that it is to prepare.
class HandoverRehearsalTest {
  @Test
  void theSuccessorCommitsWhatWaitedForIt() {
    RaftView end = HandoverRehearsal.play(new RaftpbConfChangeCodec());
    assertEquals(2, end.leader());
    assertEquals(2, end.term());
    assertTrue(end.committed() > 2, "only the empty entries of two terms: " + end);
  }
}
