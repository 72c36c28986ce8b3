package dev.etcdj.server.main;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.LongSupplier;

/// Has the collector mark when the heap has grown, because only then does it give free heap back.
///
/// G1 adds regions while its pauses take some part of the time, a smaller one the larger the
/// machine is, and marks when old objects fill a part of the heap. Under puts few objects grow old,
/// so the heap would outgrow them and never be marked (bench case `memory`).
final class GrowingHeap {
  private static final long GROWTH_BYTES = 24L << 20;

  private final LongSupplier heapBytes;
  private final Runnable mark;
  private long smallestBytes;

  /// @param heapBytes what the heap has taken from the system
  /// @param mark returns when the collector has marked
  GrowingHeap(LongSupplier heapBytes, Runnable mark) {
    this.heapBytes = heapBytes;
    this.mark = mark;
    this.smallestBytes = heapBytes.getAsLong();
  }

  /// Of this JVM. Where a collection that is asked for would stop all threads, it asks for none.
  static GrowingHeap ofThisProcess() {
    String concurrent =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .getVMOption("ExplicitGCInvokesConcurrent")
            .getValue();
    return new GrowingHeap(
        Runtime.getRuntime()::totalMemory, concurrent.equals("true") ? System::gc : () -> {});
  }

  /// To be called every few seconds.
  void look() {
    long bytes = heapBytes.getAsLong();
    if (bytes - smallestBytes > GROWTH_BYTES) {
      mark.run();
      smallestBytes = heapBytes.getAsLong();
    } else {
      smallestBytes = Math.min(smallestBytes, bytes);
    }
  }
}
