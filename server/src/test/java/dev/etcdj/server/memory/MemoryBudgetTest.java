package dev.etcdj.server.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/// Guarantee: what is given out fits into the process, whatever its size, and leaves room for a few
/// requests of the largest size.
class MemoryBudgetTest {
  private static final long MEBIBYTE = 1 << 20;
  private static final int MAX_REQUEST_BYTES = 3 << 19;

  private static MemoryBudget of(long heapMebibytes, long directMebibytes) {
    return MemoryBudget.of(
        new ProcessMemory(heapMebibytes * MEBIBYTE, directMebibytes * MEBIBYTE), MAX_REQUEST_BYTES);
  }

  private static long heapOf(MemoryBudget budget) {
    return budget.requestBytes()
        + budget.transactionBytes()
        + budget.proposalBytes()
        + budget.logBytes()
        + 2 * budget.memtableBytes()
        + 2 * budget.watchBytes();
  }

  @Test
  void halfOfTheHeapIsNeverGivenOut() {
    for (long heap = 128; heap <= 1 << 16; heap *= 2) {
      assertTrue(heapOf(of(heap, heap)) <= heap * MEBIBYTE / 2, heap + " MiB");
    }
  }

  @Test
  void requestsFitIntoDirectMemory() {
    MemoryBudget budget = of(6_000, 96);
    assertEquals(13 * MEBIBYTE, budget.requestBytes());
    // Requests take up to three times their share: see RequestMemory.
    long all = 3 * budget.requestBytes() + budget.answerBytes() + budget.bigAnswerBytes();
    assertTrue(all <= 80 * MEBIBYTE, all + " bytes leave none to spare");
  }

  @Test
  void theLargestRequestAlwaysFits() {
    MemoryBudget budget = of(32, 8);
    assertTrue(budget.requestBytes() > 2 * MAX_REQUEST_BYTES);
    assertTrue(budget.memtableBytes() > 2 * MAX_REQUEST_BYTES);
    assertEquals(1, Integer.bitCount(budget.waitingProposals()));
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
