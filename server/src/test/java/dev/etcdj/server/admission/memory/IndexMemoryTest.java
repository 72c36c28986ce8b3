package dev.etcdj.server.admission.memory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.statemachine.space.IndexMemory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a member that is started with the memory limit that a message names has room for its
/// index. Source: the launcher's own script, and the memory budget.
class IndexMemoryTest {
  @ParameterizedTest
  @ValueSource(longs = {192, 288, 4096})
  void theHeapAndItsShareAreThoseOfAMember(long limitMebibytes) throws Exception {
    String script =
        ". ../bin/lib/memory.sh; take_memory_limit --memory-limit=%dMiB; echo ${memory_options[@]}"
            .formatted(limitMebibytes);
    Process launcher = new ProcessBuilder("bash", "-c", script).redirectErrorStream(true).start();
    String options = new String(launcher.getInputStream().readAllBytes(), UTF_8);
    long heap = IndexMemory.heapBytes(limitMebibytes << 20);
    assertTrue(options.contains("-Xmx" + (heap >> 20) + "m"), options);
    assertEquals(
        new MemoryBudget(new ProcessMemory(heap, heap)).indexBytes(),
        IndexMemory.keyIndexLimitBytes(heap));
  }

  @Test
  void theNamedLimitIsTheLowestWithHeadroom() {
    IndexMemory index = new IndexMemory(35 << 20);
    assertFalse(index.fits(IndexMemory.heapBytes(256 << 20)));
    assertTrue(index.fits(IndexMemory.heapBytes(288 << 20)));
    assertFalse(index.fitsWithHeadroom(IndexMemory.heapBytes(288 << 20)));
    assertEquals(320 << 20, index.requiredMemoryLimitBytes());
    assertEquals(192 << 20, new IndexMemory(0).requiredMemoryLimitBytes());
  }
}
