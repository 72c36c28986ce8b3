package dev.etcdj.server.admission.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/// Guarantee: what a member plans with fits into its limit, next to the heap that the JVM has.
class ProcessMemoryTest {
  @Test
  void buffersGetWhatTheHeapLeavesOfTheLimit() {
    long heap = Runtime.getRuntime().maxMemory();
    long limit = heap + (192L << 20);
    ProcessMemory memory = ProcessMemory.ofThisProcess(limit);
    assertEquals(heap, memory.heapBytes());
    assertTrue(memory.directBytes() <= Math.max(64L << 20, limit / 8), memory::toString);
  }

  @Test
  void aHeapAboveTheLimitIsRefused() {
    IllegalArgumentException refusal =
        assertThrows(IllegalArgumentException.class, () -> ProcessMemory.ofThisProcess(16L << 20));
    assertTrue(refusal.getMessage().startsWith("--memory-limit is 16 MiB, but"), refusal::toString);
  }
}
