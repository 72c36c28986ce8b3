package dev.etcdj.server.admission.memory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.statemachine.space.IndexMemory;
import dev.etcdj.proto.text.ByteSizes;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a member that is started with the memory limit that a message names has room for its
/// index. Source: the launcher's own script, and the memory budget.
class IndexMemoryTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "1",
        "192MiB",
        "288m",
        "4096 MiB",
        "1.5Gi",
        "2GB",
        "536870912",
        "49GiB",
        "64GiB",
        "1TB"
      })
  void theHeapAndItsShareAreThoseOfAMember(String limit) throws Exception {
    long heap = IndexMemory.heapBytes(ByteSizes.parse(limit));
    assertEquals(
        Long.toString(heap >> 20),
        launcher("take_memory_limit --memory-limit=\"$1\"; echo $heap_mib", limit));
    assertEquals(
        new MemoryBudget(new ProcessMemory(heap, heap)).indexBytes(),
        IndexMemory.keyIndexLimitBytes(heap));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "1.5", "1,5G", "-1", "1PB", "1e3", "G", "9999999TiB"})
  void neitherTakesWhatIsNoSize(String text) throws Exception {
    assertThrows(IllegalArgumentException.class, () -> ByteSizes.parse(text));
    assertEquals("refused", launcher("bytes \"$1\" || echo refused", text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16"})
  void theLauncherReadsAConfigurationFileAsTheMemberDoes(String charset, @TempDir Path folder)
      throws Exception {
    Path file = folder.resolve("etcd.yaml");
    Files.writeString(
        file, "x-size: &size 512MiB\r\nMemory-Limit: *size # 1G\r\n", Charset.forName(charset));
    assertEquals(
        "240", launcher("take_memory_limit --config-file \"$1\"; echo $heap_mib", file.toString()));
  }

  @Test
  void aHeapThatTheLauncherDoesNotGiveIsNamedSo() {
    assertTrue(new IndexMemory(10L << 30).describe(0).contains("only -Xmx"));
    assertFalse(new IndexMemory(9L << 30).describe(0).contains("-Xmx"));
  }

  private static String launcher(String script, String argument) throws Exception {
    ProcessBuilder bash =
        new ProcessBuilder("bash", "-c", ". ../bin/lib/memory.sh; " + script, "bash", argument);
    bash.environment().put("JDK", System.getProperty("java.home"));
    bash.environment().put("classpath", System.getProperty("java.class.path"));
    return new String(bash.redirectErrorStream(true).start().getInputStream().readAllBytes(), UTF_8)
        .strip();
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
