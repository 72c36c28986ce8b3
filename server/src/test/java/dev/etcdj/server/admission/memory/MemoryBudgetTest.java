package dev.etcdj.server.admission.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.admission.memory.MemoryPool.Use;
import org.junit.jupiter.api.Test;

/// Guarantee: the pool and the reserves fit into the process, whatever its size.
class MemoryBudgetTest {
  private static final long MEBIBYTE = 1 << 20;

  private static MemoryBudget of(long heapMebibytes, long directMebibytes) {
    return new MemoryBudget(
        new ProcessMemory(heapMebibytes * MEBIBYTE, directMebibytes * MEBIBYTE));
  }

  @Test
  void thePoolAndTheReservesFitTogether() {
    for (long heap = 8; heap <= 1 << 16; heap += heap / 3) {
      for (long direct = 8; direct <= 1 << 16; direct += direct / 3) {
        MemoryBudget budget = of(heap, direct);
        long reserves =
            budget.proposalBytes()
                + budget.raftLogBytes()
                + 2 * budget.memtableBytes()
                + budget.accountingBytes()
                + budget.backupBytes();
        assertTrue(
            budget.pool().capacityBytes() + reserves <= heap * MEBIBYTE * 0.8,
            heap + " MiB of heap");
        long spare = Math.min(direct / 2, 18) * MEBIBYTE;
        assertTrue(
            budget.pool().freeBytes(Use.RESPONSES) <= direct * MEBIBYTE - spare, direct + " MiB");
        assertEquals(1, Integer.bitCount(budget.pendingProposals()));
      }
    }
  }

  @Test
  void theIndexAndClientsTakeMemoryFromTheCachesAndGiveItBack() {
    MemoryPool pool = new MemoryPool(1_000, 300);
    assertEquals(250, pool.cacheBytes());
    pool.shareWithIndex(() -> 400);
    assertEquals(150, pool.cacheBytes());
    assertEquals(300, pool.freeBytes(Use.RESPONSES));
    pool.add(Use.CALLS, 500);
    assertEquals(25, pool.cacheBytes());
    assertEquals(100, pool.freeBytes(Use.RESPONSES));
    pool.add(Use.CALLS, -500);
    assertEquals(150, pool.cacheBytes());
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
