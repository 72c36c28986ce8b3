package dev.etcdj.server.admission.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/// Guarantee: the shares fit into the process when all are full, whatever its size.
class MemoryBudgetTest {
  private static final long MEBIBYTE = 1 << 20;

  private static MemoryBudget of(long heapMebibytes, long directMebibytes) {
    return new MemoryBudget(
        new ProcessMemory(heapMebibytes * MEBIBYTE, directMebibytes * MEBIBYTE));
  }

  @Test
  void allSharesFitTogether() {
    for (long heap = 8; heap <= 1 << 16; heap += heap / 3) {
      for (long direct = 8; direct <= 1 << 16; direct += direct / 3) {
        MemoryBudget budget = of(heap, direct);
        assertTrue(budget.sharedHeapBytes() <= heap * MEBIBYTE * 0.96, heap + " MiB of heap");
        long spare = Math.min(direct / 2, 18) * MEBIBYTE;
        assertTrue(budget.sharedDirectBytes() <= direct * MEBIBYTE - spare, direct + " MiB");
        assertEquals(1, Integer.bitCount(budget.pendingProposals()));
      }
    }
  }

  @Test
  void aShareFollowsTheScarcerMemoryUpToItsMaximum() {
    assertEquals(5 * MEBIBYTE, of(100, 1_000).bytes(MemoryShare.REQUESTS));
    assertEquals(12 * MEBIBYTE, of(6_000, 118).bytes(MemoryShare.REQUESTS));
    assertEquals(128 * MEBIBYTE, of(6_000, 118).bytes(MemoryShare.RAFT_LOG));
    assertEquals(3_072, of(100, 1_000).openCalls());
  }

  @Test
  void directMemoryIsWhatTheHeapLeaves() {
    assertEquals(
        2_048 * MEBIBYTE - 1_024 * MEBIBYTE - 128 * MEBIBYTE,
        ProcessMemory.besideHeap(2_048 * MEBIBYTE, 1_024 * MEBIBYTE));
    assertEquals(
        64 * MEBIBYTE, ProcessMemory.besideHeap(512 * MEBIBYTE, 500 * MEBIBYTE), "an eighth");
  }
}
