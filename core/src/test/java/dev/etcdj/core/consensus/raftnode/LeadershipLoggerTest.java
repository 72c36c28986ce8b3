package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.raft.Role;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// The lines that etcd 3.7.1 writes when a leader comes, goes or is another one.
class LeadershipLoggerTest {
  private static RaftView view(long leader, long term) {
    return new RaftView(0xa1, leader, Role.FOLLOWER, term, 0, 0);
  }

  @Test
  void eachChangeHasItsLine() {
    assertEquals(
        Optional.of("raft.node: a1 elected leader b2 at term 2"),
        LeadershipLogger.describeChange(view(0, 1), view(0xb2, 2)));
    assertEquals(
        Optional.of("raft.node: a1 lost leader b2 at term 3"),
        LeadershipLogger.describeChange(view(0xb2, 2), view(0, 3)));
    assertEquals(
        Optional.of("raft.node: a1 changed leader from b2 to a1 at term 4"),
        LeadershipLogger.describeChange(view(0xb2, 3), view(0xa1, 4)));
    assertEquals(Optional.empty(), LeadershipLogger.describeChange(view(0xb2, 3), view(0xb2, 3)));
  }
}
