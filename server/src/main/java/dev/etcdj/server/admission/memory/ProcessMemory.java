package dev.etcdj.server.admission.memory;

import com.sun.management.OperatingSystemMXBean;
import io.netty.util.internal.PlatformDependent;
import java.lang.management.ManagementFactory;

/// What this process may have.
///
/// @param heapBytes most that the JVM's heap grows to
/// @param directBytes most that the buffers of connections take outside the heap
public record ProcessMemory(long heapBytes, long directBytes) {
  /// The JVM itself: classes, compiled code, stacks.
  private static final long JVM_BYTES = 128L << 20;

  /// From the JVM's settings and the memory of the machine or container.
  ///
  /// @param limitBytes what the process may take in all; 0: no limit of its own
  /// @throws IllegalArgumentException when the heap alone may take more
  public static ProcessMemory ofThisProcess(long limitBytes) {
    long heap = Runtime.getRuntime().maxMemory();
    long direct = PlatformDependent.maxDirectMemory();
    long total = limitBytes == 0 ? Long.MAX_VALUE : limitBytes;
    if (heap > total) {
      throw new IllegalArgumentException(
          "--memory-limit is %d MiB, but the JVM's heap may take %d: set the limit where the JVM is started, or -Xmx"
              .formatted(total >> 20, heap >> 20));
    }
    if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
      total = Math.min(total, system.getTotalMemorySize());
    }
    return new ProcessMemory(heap, Math.min(direct, besideHeap(total, heap)));
  }

  /// The JVM lets direct memory grow as large as the heap, whether or not there is room for both.
  static long besideHeap(long totalBytes, long heapBytes) {
    return Math.max(totalBytes - heapBytes - JVM_BYTES, totalBytes / 8);
  }
}
