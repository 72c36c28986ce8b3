package dev.etcdj.server.main;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.LongSupplier;

/// Lets the JVM give free heap back while the process rests.
///
/// Under load the free part of the heap saves collections; afterwards it is memory that nobody
/// uses. The collector looks at the ratio whenever it has marked, and an idle process does that
/// every few seconds (`bin/etcd-j`). Once the heap has shrunk that would only cost, so it stops
/// until there is work again.
final class IdleHeap {
  private static final String LEAST = "MinHeapFreeRatio";
  private static final String MOST = "MaxHeapFreeRatio";
  private static final String INTERVAL = "G1PeriodicGCInterval";

  /// Looks at a process that rests within which the collector has marked twice.
  static final int SHRINKING_LOOKS = 4;

  /// What a member allocates between two looks when it has little to do.
  private static final long IDLE_BYTES = 16L << 20;

  private static final int IDLE_LEAST = 10;
  private static final int IDLE_MOST = 20;

  private final HotSpotDiagnosticMXBean jvm =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
  private final LongSupplier allocatedBytes;
  private final String busyLeast = jvm.getVMOption(LEAST).getValue();
  private final String busyMost = jvm.getVMOption(MOST).getValue();
  private final String interval = jvm.getVMOption(INTERVAL).getValue();
  private long allocatedBefore;
  private long restingLooks;

  /// @param allocatedBytes all that was ever allocated on the heap
  IdleHeap(LongSupplier allocatedBytes) {
    this.allocatedBytes = allocatedBytes;
    this.allocatedBefore = allocatedBytes.getAsLong();
  }

  /// Of this JVM.
  static IdleHeap ofThisProcess() {
    return new IdleHeap(
        ManagementFactory.getPlatformMXBean(com.sun.management.ThreadMXBean.class)
            ::getTotalThreadAllocatedBytes);
  }

  /// To be called every few seconds.
  void look() {
    long allocated = allocatedBytes.getAsLong();
    boolean rests = allocated - allocatedBefore < IDLE_BYTES;
    allocatedBefore = allocated;
    boolean rested = restingLooks > 0;
    restingLooks = rests ? restingLooks + 1 : 0;
    jvm.setVMOption(INTERVAL, restingLooks > SHRINKING_LOOKS ? "0" : interval);
    if (rests == rested) {
      return;
    }
    // At no time may the least be above the most.
    if (rests) {
      jvm.setVMOption(LEAST, lower(busyLeast, IDLE_LEAST));
      jvm.setVMOption(MOST, lower(busyMost, IDLE_MOST));
    } else {
      jvm.setVMOption(MOST, busyMost);
      jvm.setVMOption(LEAST, busyLeast);
    }
  }

  private static String lower(String percent, int other) {
    return Integer.toString(Math.min(Integer.parseInt(percent), other));
  }
}
