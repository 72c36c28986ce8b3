package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// Guarantee: the walk that measures a snapshot, during which the receiver gets nothing, does no
/// work for the bytes of values. Method: the thread's allocation while it measures a gigabyte.
class FirstWalkTest {
  @Test
  void measuringAllocatesNothingForValues() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    ByteBuffer value = ByteBuffer.allocate(1 << 20);
    long before = threads.getCurrentThreadAllocatedBytes();
    try (BboltWriter writer = BboltWriter.measuring(Path.of("measured"), (_, _) -> {})) {
      writer.bucket("key");
      for (int i = 0; i < 1_024; i++) {
        writer.put(ByteBuffer.allocate(Integer.BYTES).putInt(0, i), value);
      }
      writer.finish();
      assertTrue(writer.bytes() > 1L << 30);
    }
    long allocated = threads.getCurrentThreadAllocatedBytes() - before;
    assertTrue(allocated < 32 << 20, () -> allocated + " bytes were allocated");
  }
}
