package dev.etcdj.server.consensus.raftnode;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.LogReader;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;
import dev.etcdj.server.durable.snapshot.EntryFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a follower that is far behind gets the entries that have left the leader's memory,
/// and a snapshot only if they could not be kept. Method: real files whose operations run when the
/// test says so; the loop leads members 2, which keeps up, and 3, which lags.
class CatchUpLogTest {
  private static final int MEMORY_BYTES = 40_000;

  private final Deque<Runnable> disk = new ArrayDeque<>();
  private final Path folder;

  CatchUpLogTest(@TempDir Path folder) {
    this.folder = folder;
  }

  private void runDisk() {
    while (!disk.isEmpty()) {
      disk.remove().run();
    }
  }

  private LoopHarness leader(Path in) {
    return leader(in, 10);
  }

  private LoopHarness leader(Path in, long catchupEntries) {
    LoopHarness node =
        new LoopHarness(
            1_000_000,
            MEMORY_BYTES,
            List.of(1L, 2L, 3L),
            () -> new EntryFile(in, disk::add),
            catchupEntries);
    RaftLoopTest.electAgainstTwo(node);
    node.sync();
    return node;
  }

  private static void step(LoopHarness node, Message message) {
    node.loop.step(message);
    node.settle();
  }

  private static void acknowledge(LoopHarness node, long from, long index) {
    step(node, new Message.AppendResponse(from, 1, node.loop.view().term(), index, false, 0, 0));
  }

  /// Writes five times what fits into memory.
  private List<Entry> write(LoopHarness node) {
    List<Entry> applied = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      node.propose(i + "x".repeat(1_000));
      node.sync();
      acknowledge(node, 2, node.log.lastIndex());
      applied.addAll(node.apply());
      runDisk();
      assertTrue(node.log.bytes() <= 2 * MEMORY_BYTES + node.cacheBytes);
    }
    return applied;
  }

  private static List<Message> afterHeartbeat(LoopHarness node) {
    node.sent.clear();
    step(node, new Message.HeartbeatResponse(3, 1, node.loop.view().term(), Bytes.EMPTY));
    return node.sent.stream().filter(message -> message.to() == 3).toList();
  }

  /// Member 3 holds the log through `held`, and takes what it is sent.
  private List<Entry> catchUp(LoopHarness node, long held) {
    List<Entry> received = new ArrayList<>();
    node.loop.reportUnreachable(3);
    for (int round = 0; round < 1_000 && held + received.size() < node.log.lastIndex(); round++) {
      for (Message message : afterHeartbeat(node)) {
        assertFalse(message instanceof Message.InstallSnapshot, "another snapshot");
        if (message instanceof Message.Append append
            && append.prevIndex() == held + received.size()) {
          received.addAll(append.entries());
        }
      }
      acknowledge(node, 3, held + received.size());
      node.loop.reportUnreachable(3);
      runDisk();
    }
    return received;
  }

  @Test
  void theReceiverOfASlowSnapshotGetsTheEntriesAfterIt() {
    LoopHarness node = leader(folder);
    write(node);
    assertFalse(node.catchUp.keepsEntries());
    assertTrue(afterHeartbeat(node).getFirst() instanceof Message.InstallSnapshot);
    long snapshotIndex = node.log.lastIndex();
    List<Entry> meanwhile = write(node);
    assertTrue(node.log.firstIndex() > snapshotIndex + 100);
    node.loop.reportSnapshot(3, false);
    node.settle();
    node.sync();
    acknowledge(node, 3, snapshotIndex);

    assertEquals(meanwhile, catchUp(node, snapshotIndex).subList(0, meanwhile.size()));
    node.tick(1);
    assertFalse(node.catchUp.keepsEntries());
  }

  @Test
  void aFollowerOfALargeStoreThatWasAwayNeedsNoSnapshot() {
    LoopHarness node = leader(folder);
    node.storeBytes = CatchUpLog.LARGE_STORE_BYTES;
    long held = node.log.lastIndex();
    acknowledge(node, 3, held);
    node.apply();
    List<Entry> meanwhile = write(node);
    assertEquals(meanwhile, catchUp(node, held));
  }

  @Test
  void largeEntriesAreReadBackOneAtATime() {
    LoopHarness node = leader(folder, 300);
    long held = node.log.lastIndex();
    acknowledge(node, 3, held);
    node.apply();
    for (int i = 0; i < 20; i++) {
      node.propose("x".repeat(MEMORY_BYTES / 2));
      node.sync();
      acknowledge(node, 2, node.log.lastIndex());
      node.apply();
      runDisk();
    }
    long index = held + 10;
    for (int read = 0; read < 2; read++) {
      assertEquals(List.of(), node.catchUp.entries(index, index + 1, Long.MAX_VALUE), "not cached");
      assertEquals(1, disk.size(), "nothing is read ahead");
      runDisk();
      assertEquals(
          index, node.catchUp.entries(index, index + 1, Long.MAX_VALUE).getFirst().index());
    }
  }

  /// RAFT-150.
  @Test
  void theLogBorrowsForAFollowerAndGivesBackThroughItsFile() {
    LoopHarness node = leader(folder, 300);
    node.cacheBytes = 20L * MEMORY_BYTES;
    long held = node.log.lastIndex();
    acknowledge(node, 3, held);
    node.apply();
    List<Entry> meanwhile = write(node);
    assertEquals(200, meanwhile.size());
    assertTrue(node.log.bytes() > 2 * MEMORY_BYTES);

    node.cacheBytes = 0;
    node.tick(1);
    runDisk();
    assertTrue(node.log.bytes() <= MEMORY_BYTES);
    assertEquals(meanwhile, catchUp(node, held));
  }

  @Test
  void nothingIsKeptForAFollowerBeyondTheCatchUpEntries() {
    LoopHarness node = leader(folder, 300);
    acknowledge(node, 3, node.log.lastIndex());
    write(node);
    assertTrue(node.catchUp.keepsEntries());
    write(node);
    assertFalse(node.catchUp.keepsEntries());
  }

  @Test
  void aFileThatCannotBeWrittenLeavesTheFollowerASnapshot() {
    LoopHarness node = leader(folder.resolve("missing"));
    node.storeBytes = CatchUpLog.LARGE_STORE_BYTES;
    acknowledge(node, 3, node.log.lastIndex());
    write(node);
    node.loop.reportUnreachable(3);
    assertFalse(node.catchUp.keepsEntries());
    assertTrue(afterHeartbeat(node).getFirst() instanceof Message.InstallSnapshot);
  }

  private static List<Entry> entriesOfSeveralTerms() {
    List<Entry> entries = new ArrayList<>();
    for (int index = 1; index <= 200; index++) {
      byte[] data = (index + "x".repeat(1_000)).getBytes(StandardCharsets.UTF_8);
      entries.add(new Entry(1 + index / 7, index, EntryType.values()[index % 3], Bytes.wrap(data)));
    }
    return entries;
  }

  private CatchUpLog logOf(List<Entry> entries) {
    MemoryLog memory = new MemoryLog();
    memory.append(entries);
    return new CatchUpLog(memory, () -> new EntryFile(folder, disk::add), () -> 0, MEMORY_BYTES);
  }

  @Test
  void keptEntriesAndTermsAreThoseOfTheLog() {
    List<Entry> entries = entriesOfSeveralTerms();
    CatchUpLog log = logOf(entries);
    log.compact(190, 14);
    runDisk();
    log.release(14);
    assertEquals(14, log.firstIndex());
    assertEquals(new LogReader.Compacted(), log.term(12));
    assertNull(log.entries(13, 201, 0));
    assertEquals(List.of(), log.entries(14, 201, 0), "the loop does not wait for the file");
    for (Entry entry : entries.subList(12, 200)) {
      assertEquals(new LogReader.Term(entry.term()), log.term(entry.index()));
    }
    for (Entry entry : entries.subList(13, 200)) {
      runDisk();
      assertEquals(List.of(entry), Objects.requireNonNull(log.entries(entry.index(), 201, 0)));
    }
    log.memory().applySnapshot(new Snapshot(300, 50, ConfState.EMPTY, Bytes.EMPTY));
    assertEquals(301, log.firstIndex());
    assertNull(log.entries(20, 21, 0));
    runDisk();
  }

  @Test
  void entriesDoNotPileUpBehindAStalledDisk() {
    CatchUpLog log = logOf(List.of());
    for (int index = 1; index <= 20; index++) {
      Bytes data = Bytes.wrap(new byte[100_000]);
      log.memory().append(List.of(new Entry(1, index, EntryType.NORMAL, data)));
      log.compact(index, log.firstIndex() == 1 ? 1 : Long.MAX_VALUE);
    }
    assertEquals(21, log.firstIndex());
    runDisk();
  }
}
