package dev.etcdj.core.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.RaftConfig;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.RaftLog;
import dev.etcdj.raft.message.Message;
import dev.etcdj.testkit.disk.FaultyDisk;
import dev.etcdj.wal.Retention;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a follower that is behind gets its entries from the leader's WAL, and a snapshot only
/// if they are compacted or cannot be read (RAFT-150, RAFT-153).
///
/// Method: a WAL on a simulated disk. The loop leads members 2, which keeps up, and 3, which lags.
class WalLogTest {
  private static final int MEMORY_BYTES = 40_000;

  private LoopHarness node;

  /// Member 3 has the first entry, and is unreachable.
  private void lead(long catchupEntries) {
    node = new LoopHarness(150, MEMORY_BYTES, List.of(1L, 2L, 3L), catchupEntries);
    RaftLoopTest.electAgainstTwo(node);
    node.sync();
    acknowledge(3, 1);
    node.apply();
    node.loop.reportUnreachable(3);
  }

  private void step(Message message) {
    node.loop.step(message);
    node.settle();
  }

  private void acknowledge(long from, long index) {
    step(new Message.AppendResponse(from, 1, node.loop.view().term(), index, false, 0, 0));
  }

  private List<Entry> write(int count, int bytes) {
    List<Entry> applied = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      node.propose(i + "x".repeat(bytes));
      node.sync();
      acknowledge(2, node.log.lastIndex());
      applied.addAll(node.apply());
      assertTrue(node.readsStall || node.log.bytes() == 0);
    }
    return applied;
  }

  private List<Message> sentToThree() {
    List<Message> sent = node.sent.stream().filter(message -> message.to() == 3).toList();
    node.sent.clear();
    return sent;
  }

  private List<Message> afterHeartbeat() {
    node.sent.clear();
    step(new Message.HeartbeatResponse(3, 1, node.loop.view().term(), Bytes.EMPTY));
    return sentToThree();
  }

  private static List<Entry> entriesOf(List<Message> messages) {
    List<Entry> entries = new ArrayList<>();
    for (Message message : messages) {
      assertFalse(message instanceof Message.InstallSnapshot, "a snapshot");
      if (message instanceof Message.Append append) {
        entries.addAll(append.entries());
      }
    }
    return entries;
  }

  /// Member 3 holds the log through `held`, and takes what it is sent.
  private List<Entry> catchUp(long held) {
    List<Entry> received = entriesOf(afterHeartbeat());
    for (int round = 0; round < 100 && held + received.size() < node.log.lastIndex(); round++) {
      acknowledge(3, held + received.size());
      received.addAll(entriesOf(sentToThree()));
    }
    acknowledge(3, held + received.size());
    return received;
  }

  @Test
  void aFollowerWithinTheCatchUpEntriesNeedsNoSnapshot() {
    lead(300);
    assertEquals(write(250, 1_000), catchUp(1));
  }

  @Test
  void aFollowerBeyondTheCatchUpEntriesGetsASnapshot() {
    lead(10);
    write(200, 1_000);
    assertInstanceOf(Message.InstallSnapshot.class, afterHeartbeat().getFirst());
  }

  @Test
  void aFollowerOfALargeStoreNeedsNoSnapshot() {
    lead(10);
    node.storeBytes = LogCompactor.LARGE_STORE_BYTES;
    assertEquals(write(250, 1_000), catchUp(1));
  }

  @Test
  void theReceiverOfASlowSnapshotGetsTheEntriesAfterIt() {
    lead(10);
    write(200, 1_000);
    assertInstanceOf(Message.InstallSnapshot.class, afterHeartbeat().getFirst());
    long snapshotIndex = node.log.lastIndex();
    List<Entry> meanwhile = write(200, 1_000);
    node.loop.reportSnapshot(3, false);
    node.settle();
    node.sync();
    assertEquals(meanwhile, catchUp(snapshotIndex).subList(0, meanwhile.size()));

    passSeconds(30);
    node.loop.reportUnreachable(3);
    node.apply();
    write(200, 1_000);
    assertInstanceOf(Message.InstallSnapshot.class, afterHeartbeat().getFirst());
  }

  /// It acknowledges the snapshot at once, and takes few entries during the install.
  @Test
  void theReceiverOfAQuickSnapshotMayFallBehindWhileItInstalls() {
    lead(10);
    write(200, 10);
    assertInstanceOf(Message.InstallSnapshot.class, afterHeartbeat().getFirst());
    long snapshotIndex = node.log.lastIndex();
    acknowledge(3, snapshotIndex);
    passSeconds(20);
    node.loop.reportUnreachable(3);
    List<Entry> meanwhile = write(200, 10);
    for (int second = 0; second < 60; second++) {
      afterHeartbeat();
      passSeconds(1);
    }
    meanwhile.addAll(write(200, 10));
    assertEquals(meanwhile, catchUp(snapshotIndex));
  }

  /// Each second has one tick, in which member 2 responds.
  private void passSeconds(int seconds) {
    for (int second = 0; second < seconds; second++) {
      node.nanos += 1_000_000_000L;
      acknowledge(2, node.log.lastIndex());
    }
  }

  @Test
  void aSilentReceiverOfASnapshotLosesItsPlace() {
    lead(10);
    write(200, 10);
    assertInstanceOf(Message.InstallSnapshot.class, afterHeartbeat().getFirst());
    long snapshotIndex = node.log.lastIndex();
    write(200, 10);
    assertTrue(node.walLog.firstIndex() <= snapshotIndex + 1);
    passSeconds(60);
    write(200, 10);
    assertTrue(node.walLog.firstIndex() > snapshotIndex + 200);
  }

  @Test
  void theLoopGoesOnWhileAReadStalls() {
    lead(300);
    List<Entry> written = write(20, 100);
    node.readsStall = true;
    assertEquals(List.of(), entriesOf(afterHeartbeat()));
    List<Entry> later = write(20, 100);
    node.readsStall = false;
    node.settle();
    assertEquals(written, entriesOf(sentToThree()), "sent without another response");
    node.readsStall = true;
    acknowledge(3, written.getLast().index());
    assertEquals(later, entriesOf(sentToThree()), "the rest has stayed in memory");
  }

  @Test
  void entriesFromTheWalHaveASmallWindow() {
    lead(300);
    write(40, 500_000);
    acknowledge(3, entriesOf(afterHeartbeat()).getLast().index());
    long inFlight = RaftLog.encodedSize(entriesOf(sentToThree()));
    assertTrue(inFlight > 8 << 20 && inFlight < 9 << 20, inFlight + " bytes");
  }

  @Test
  void aFailedReadLeavesTheFollowerASnapshot() {
    lead(300);
    write(20, 1_000);
    node.files.failNext(FaultyDisk.Call.READ, false);
    assertInstanceOf(Message.InstallSnapshot.class, afterHeartbeat().getLast());
  }

  private void checkpoint(long index) {
    long term = node.loop.view().term();
    node.checkpoints.getFirst().complete(new Checkpoint(index, term, ConfState.EMPTY));
    node.settle();
    node.sync();
  }

  @Test
  void segmentsAreRetainedUntilTheFollowerHasCaughtUp() {
    lead(300);
    write(200, 1_000);
    checkpoint(190);
    assertEquals(List.of(new Retention(2, LogCompactor.LARGE_STORE_BYTES)), node.retentions);
    catchUp(1);
    node.tick(3);
    assertEquals(List.of(Retention.NONE), node.retentions.subList(1, node.retentions.size()));
  }

  @Test
  void deletedSegmentsLeaveTheFollowerASnapshot() {
    lead(300);
    write(200, 1_000);
    checkpoint(190);
    node.wal.releaseTo(190);
    assertInstanceOf(Message.InstallSnapshot.class, afterHeartbeat().getLast());
    node.tick(1);
    assertEquals(node.wal.reader().firstIndex() + 1, node.walLog.firstIndex());
  }

  /// The store of a sole voter has lost all 30 entries, and none of them is loaded.
  private RawNode restartWithBacklog() {
    node = new LoopHarness(1L);
    node.lead();
    write(29, 1_000);
    node.sync();
    WalLog log = new WalLog(node.log, node.wal.reader(), 0, 0, 10_000);
    return new RawNode(RaftConfig.builder(1, log, new RaftpbConfChangeCodec(), _ -> 0).build());
  }

  @Test
  void aStartAppliesItsBacklogInPartsAndCampaignsAfterIt() {
    RawNode restarted = restartWithBacklog();
    List<Entry> applied = new ArrayList<>();
    while (applied.size() < 30) {
      var _ = restarted.campaign();
      assertEquals(Role.FOLLOWER, restarted.status().softState().role());
      assertFalse(restarted.hasReady(), "the loop does not wait for the read");
      assertTrue(node.wal.reader().doWork());
      var work = (Message.StorageApply) restarted.ready().messages().getLast();
      assertTrue(work.entries().size() <= 11);
      applied.addAll(work.entries());
      work.responses().forEach(restarted::step);
    }
    assertEquals(node.wal.reader().read(1, 31, Long.MAX_VALUE), applied);
    var _ = restarted.campaign();
    assertEquals(Role.PRE_CANDIDATE, restarted.status().softState().role());
  }

  @Test
  void aMemberThatCannotReadWhatItMustApplyStops() {
    RawNode restarted = restartWithBacklog();
    assertFalse(restarted.hasReady());
    node.files.failNext(FaultyDisk.Call.READ, false);
    assertTrue(node.wal.reader().doWork());
    assertThrows(StorageException.class, restarted::hasReady);
  }
}
