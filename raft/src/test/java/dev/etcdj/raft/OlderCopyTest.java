package dev.etcdj.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A follower that runs on an older copy of its data commits no entry that a leader has
/// overwritten since. Node 1 leads in term 3, and node 2 is the follower.
class OlderCopyTest {
  private static final long TERM = 3;

  private final TestNet net = TestNet.withLogs(new long[] {1, 3, 3}, new long[] {1, 2, 2});

  @Test
  void aHeartbeatCommitsNoEntryOfAFormerLeader() {
    heartbeat(3);
    assertEquals(0, net.commit(2));
  }

  @Test
  void aHeartbeatCommitsOnceTheLogEndsInTheLeadersTerm() {
    Entry replacement = new Entry(TERM, 2, EntryType.NORMAL, Bytes.EMPTY);
    net.node(2).step(new Message.Append(1, 2, TERM, 1, 1, List.of(replacement), 0));
    heartbeat(2);
    assertEquals(2, net.commit(2));
  }

  @Test
  void aHeartbeatAboveTheLogStopsTheFollower() {
    assertThrows(LostEntries.class, () -> heartbeat(4));
  }

  @Test
  void anAppendAfterALostEntryStopsTheFollower() {
    heartbeat(3);
    Message append = new Message.Append(1, 2, TERM, TERM, 3, List.of(), 3);
    String error = assertThrows(LostEntries.class, () -> net.node(2).step(append)).getMessage();
    assertTrue(error.contains("entry 3 of term 3, but its log has term 2 there"), error);
  }

  @Test
  void aCommitIndexAfterALostEntryStopsTheFollower() {
    heartbeat(3);
    Message commit = new Message.CommitIndex(1, 2, TERM, TERM, 3, 3);
    assertThrows(LostEntries.class, () -> net.node(2).step(commit));
  }

  @Test
  void aFollowerThatOnlyLagsRejectsAndThenCommits() {
    heartbeat(1);
    net.node(2).step(new Message.Append(1, 2, TERM, TERM, 3, List.of(), 3));
    assertTrue(net.takeMessages(2).contains(new Message.AppendResponse(2, 1, TERM, 3, true, 3, 2)));
    net.node(2).step(new Message.Append(1, 2, TERM, 1, 1, List.of(), 3));
    assertEquals(1, net.commit(2));
  }

  private void heartbeat(long commit) {
    net.node(2).step(new Message.Heartbeat(1, 2, TERM, commit, Bytes.EMPTY));
  }
}
