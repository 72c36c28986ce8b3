package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: however large values are, the log and what waits for it take a bounded amount of
/// memory, and what was held back goes on when there is room again. Method: the loop with entries
/// of a kilobyte and a limit of ten.
class LogMemoryTest {
  private static final int LIMIT = 10_000;
  private static final String KILOBYTE = "x".repeat(1_000);

  private static LoopHarness node(Long... voters) {
    return new LoopHarness(1_000_000, LIMIT, List.of(voters));
  }

  @Test
  void aLeadersEntryLeavesWhenItIsApplied() {
    LoopHarness node = node(1L);
    node.lead();
    node.propose(KILOBYTE);
    node.sync();
    assertTrue(node.log.bytes() > 1_000);
    node.apply();
    assertEquals(0, node.log.bytes());
    assertEquals(1, node.walLog.firstIndex());
  }

  @Test
  void aFollowersEntryLeavesWhenItIsApplied() {
    LoopHarness node = node(1L, 2L, 3L);
    node.loop.step(append(1, 1));
    node.settle();
    node.sync();
    node.apply();
    assertEquals(0, node.log.bytes());
    assertEquals(1, node.walLog.firstIndex());
  }

  /// Member 3 stops responding, and 512 appends fill its window.
  @Test
  void unsentEntriesWaitOnlyUpToTheLimit() {
    LoopHarness node = node(1L, 2L, 3L);
    RaftLoopTest.electAgainstTwo(node);
    node.sync();
    acknowledge(node, 3);
    long most = 0;
    for (int i = 0; i < 540; i++) {
      node.propose(KILOBYTE);
      node.sync();
      acknowledge(node, 2);
      node.apply();
      most = Math.max(most, node.log.bytes());
    }
    assertTrue(most > LIMIT / 2 && most <= LIMIT, most + " bytes");
    assertEquals(0, node.log.bytes(), "the follower reads the WAL from now on");
  }

  private static void acknowledge(LoopHarness node, long from) {
    long term = node.loop.view().term();
    node.loop.step(new Message.AppendResponse(from, 1, term, node.log.lastIndex(), false, 0, 0));
    node.settle();
  }

  @Test
  void proposalsWaitWhileEntriesAreNotApplied() {
    LoopHarness node = node(1L);
    node.lead();
    long before = node.log.lastIndex();
    for (int i = 0; i < 60; i++) {
      assertTrue(node.propose(KILOBYTE));
      node.sync();
    }
    assertTrue(node.log.bytes() <= 3 * LIMIT + 2_000, () -> node.log.bytes() + " bytes");
    while (!node.toApply.isEmpty()) {
      node.apply();
      node.sync();
    }
    assertEquals(before + 60, node.log.lastIndex());
    assertTrue(node.log.bytes() <= LIMIT);
  }

  /// Of 60 that weigh 5,000 bytes each, the log takes 30,000 bytes and the queue 100,000.
  @Test
  void forwardedProposalsAreBoundedByTheirWeightTooWhileTheDiskStalls() {
    LoopHarness node = node(1L, 2L);
    RaftLoopTest.electAgainstTwo(node);
    node.sync();
    long before = node.log.lastIndex();
    List<Entry> entries = List.of(new Entry(0, 0, EntryType.NORMAL, Bytes.wrap(new byte[5_000])));
    for (int i = 0; i < 60; i++) {
      node.loop.step(new Message.Propose(2, 1, node.loop.view().term(), entries));
      node.settle();
    }
    node.sync();
    assertEquals(before + 6, node.log.lastIndex());
    assertTrue(node.propose("x".repeat(5_000)), "the member's own proposals have their own limit");
  }

  @Test
  void theQueueDropsForwardedProposalsAboveItsBytes() {
    ProposalQueue queue = new ProposalQueue(64, 14_000);
    List<Entry> entries = List.of(new Entry(0, 0, EntryType.NORMAL, Bytes.wrap(new byte[5_000])));
    var forwarded = new Input.Forwarded(new Message.Propose(2, 1, 1, entries));
    assertTrue(queue.offer(forwarded));
    assertTrue(queue.offer(forwarded));
    assertFalse(queue.offer(forwarded));
    assertEquals(forwarded, queue.poll());
    assertTrue(queue.offer(forwarded));
  }

  private static Message.Append append(long index, long commit) {
    return append(index, commit, 1_000);
  }

  private static Message.Append append(long index, long commit, int bytes) {
    Entry entry = new Entry(1, index, EntryType.NORMAL, Bytes.wrap(new byte[bytes]));
    return new Message.Append(2, 1, 1, index == 1 ? 0 : 1, index - 1, List.of(entry), commit);
  }

  /// The leader sends again what was not acknowledged.
  @Test
  void aFollowerThatIsBehindWithApplyingTakesNoFurtherEntries() {
    LoopHarness node = node(1L, 2L, 3L);
    long index = 0;
    // Raft hands a megabyte to the apply loop at once.
    for (int i = 0; i < 1_100; i++) {
      node.loop.step(append(++index, index - 1));
      node.settle();
      node.sync();
    }
    long held = node.log.lastIndex();
    assertTrue(held < index, "everything was taken");
    while (!node.toApply.isEmpty()) {
      node.apply();
      node.sync();
    }
    node.loop.step(append(held + 1, held));
    node.settle();
    node.sync();
    assertEquals(held + 1, node.log.lastIndex());
  }

  /// An etcd leader has up to 512 appends under way, whatever their size.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFollowerThatCatchesUpTakesOneAndAHalfTimesTheLimit(boolean diskStalls) {
    LoopHarness node = new LoopHarness(1_000_000, 4 << 20, List.of(1L, 2L, 3L));
    for (long index = 1; index <= 20; index++) {
      node.loop.step(append(index, index, 1_100_000));
      node.settle();
      if (!diskStalls) {
        node.sync();
      }
    }
    node.sync();
    assertEquals(3, node.log.lastIndex(), "each entry takes 2 MiB of the heap");
  }

  @Test
  void appendsThatWaitForTheLoopAreBoundedByTheirWeight() {
    LoopHarness node = node(1L, 2L, 3L);
    List<Message> burst = new ArrayList<>();
    for (long index = 1; index <= 10; index++) {
      burst.add(append(index, 0, 30_000));
    }
    assertEquals(3, node.loop.step(burst), "the queue holds 100,000 bytes");
    node.settle();
    assertEquals(1, node.loop.step(List.of(append(4, 0, 200_000))), "one is always taken");
  }

  @Test
  void proposalsThatWaitForALeaderAreBoundedByTheirWeight() {
    LoopHarness node = node(1L);
    String large = "x".repeat(30_000);
    assertTrue(node.propose(large));
    assertTrue(node.propose(large));
    assertTrue(node.propose(large));
    assertTrue(node.propose("x".repeat(200_000)), "the window admits four of any size");
    assertFalse(node.propose(large), "the queue holds 100,000 bytes, or four proposals");
    assertTrue(node.propose("small"));
    node.lead();
    while (!node.unsynced.isEmpty() || !node.toApply.isEmpty()) {
      node.sync();
      node.apply();
    }
    assertTrue(node.propose(large));
    assertTrue(node.propose("x".repeat(200_000)), "one is always taken");
  }
}
