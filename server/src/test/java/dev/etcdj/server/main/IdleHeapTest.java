package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Guarantee: a process that rests keeps little free heap, one that works keeps what it was given.
/// Method: the settings of this very JVM, with a count of allocations that the test moves.
class IdleHeapTest {
  private static String free() {
    HotSpotDiagnosticMXBean jvm =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    return jvm.getVMOption("MinHeapFreeRatio").getValue()
        + " to "
        + jvm.getVMOption("MaxHeapFreeRatio").getValue();
  }

  @Test
  void freeHeapIsKeptForWorkAlone() {
    HotSpotDiagnosticMXBean jvm =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    jvm.setVMOption("MinHeapFreeRatio", "20");
    jvm.setVMOption("MaxHeapFreeRatio", "40");
    jvm.setVMOption("G1PeriodicGCInterval", "15000");
    String before = free();
    AtomicLong allocated = new AtomicLong();
    IdleHeap heap = new IdleHeap(allocated::get);
    allocated.addAndGet(1L << 30);
    heap.look();
    assertEquals(before, free());
    allocated.addAndGet(1L << 20);
    heap.look();
    assertEquals("10 to 20", free());
    for (int i = 0; i < IdleHeap.SHRINKING_LOOKS; i++) {
      assertEquals("15000", jvm.getVMOption("G1PeriodicGCInterval").getValue());
      heap.look();
    }
    assertEquals("0", jvm.getVMOption("G1PeriodicGCInterval").getValue());
    allocated.addAndGet(1L << 30);
    heap.look();
    assertEquals("15000", jvm.getVMOption("G1PeriodicGCInterval").getValue());
    assertEquals(before, free());
  }
}
