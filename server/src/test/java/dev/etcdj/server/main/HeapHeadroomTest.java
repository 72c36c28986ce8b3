package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.NotificationEmitter;
import org.junit.jupiter.api.Test;

/// Guarantee: a large index leaves the heap below the occupancy at which G1 marks, and a small one
/// leaves it tight. Method: a JVM that holds 64 MiB and reports how full its heap is after marking.
final class HeapHeadroomTest {
  static final class Child {
    private static final Semaphore NOTIFIED = new Semaphore(0);
    private static final List<GarbageCollectorMXBean> COLLECTORS =
        ManagementFactory.getGarbageCollectorMXBeans();

    public static void main(String[] arguments) {
      byte[][] live = new byte[(int) (HeapHeadroom.LARGE_INDEX_BYTES >> 10)][1 << 10];
      System.gc();
      AtomicLong index = new AtomicLong();
      try (var _ = HeapHeadroom.follow(index::get)) {
        for (GarbageCollectorMXBean collector : COLLECTORS) {
          ((NotificationEmitter) collector)
              .addNotificationListener((_, _) -> NOTIFIED.release(), null, null);
        }
        for (long bytes : List.of(0L, HeapHeadroom.LARGE_INDEX_BYTES, 0L)) {
          index.set(bytes);
          mark();
          mark();
          Runtime heap = Runtime.getRuntime();
          System.out.println(100 - 100 * heap.freeMemory() / heap.totalMemory());
        }
      }
      Reference.reachabilityFence(live);
    }

    /// Returns when the listeners have seen the pauses of one marking.
    private static void mark() {
      NOTIFIED.drainPermits();
      long before = pauses();
      System.gc();
      NOTIFIED.acquireUninterruptibly((int) (pauses() - before));
    }

    private static long pauses() {
      return COLLECTORS.stream().mapToLong(GarbageCollectorMXBean::getCollectionCount).sum();
    }
  }

  @Test
  void theHeapGrowsAndShrinksWithTheIndex() throws IOException {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseG1GC",
                "-Xms16m",
                "-Xmx1g",
                "-XX:NewSize=8m",
                "-XX:MaxTenuringThreshold=0",
                "-XX:+ExplicitGCInvokesConcurrent",
                "-XX:-G1UseAdaptiveIHOP",
                "-XX:InitiatingHeapOccupancyPercent=45",
                "-XX:MinHeapFreeRatio=10",
                "-XX:MaxHeapFreeRatio=30",
                "-cp",
                System.getProperty("java.class.path"),
                Child.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try {
      List<Integer> usedPercent = child.inputReader().lines().map(Integer::valueOf).toList();
      assertEquals(3, usedPercent.size());
      assertTrue(usedPercent.getFirst() > 60 && usedPercent.getLast() > 60, usedPercent::toString);
      // Marking starts at 45 %, when the old generation has grown by the size of the index.
      assertEquals(23, usedPercent.get(1), 5, usedPercent::toString);
    } finally {
      child.destroyForcibly();
    }
  }
}
