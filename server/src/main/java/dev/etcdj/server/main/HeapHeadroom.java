package dev.etcdj.server.main;

import com.sun.management.GarbageCollectionNotificationInfo;
import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.function.LongSupplier;
import javax.management.ListenerNotFoundException;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.NotificationListener;
import javax.management.openmbean.CompositeData;
import org.jspecify.annotations.Nullable;

/// Lets G1's heap grow with the key index, so that concurrent marking rests.
///
/// The launcher keeps the heap so full that one marking follows the other. That is cheap only while
/// the index is small, because a marking visits all its objects. For a large index, this class
/// raises the free share that G1 leaves after a marking, so that the old generation can grow by the
/// size of the index before the next one. A fixed share would not do: G1 counts garbage as used, so
/// the heap would grow with each marking (ADR 2).
///
/// The JVM's notification thread owns the state.
final class HeapHeadroom implements NotificationListener, AutoCloseable {
  /// A smaller index gets no headroom. This is about 600,000 keys.
  static final long LARGE_INDEX_BYTES = 64L << 20;

  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  /// The gap between the two ratios, which keeps G1 from resizing the heap at each marking.
  private static final int SLACK_PERCENT = 5;

  /// G1's options as the process was started. The free ratios never fall below them.
  private static final class Options {
    static final HotSpotDiagnosticMXBean JVM =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    static final int MIN_FREE_PERCENT = get(MIN_FREE);
    static final int MAX_FREE_PERCENT = get(MAX_FREE);
    static final int MARKING_PERCENT = get("InitiatingHeapOccupancyPercent");

    private static int get(String name) {
      return Integer.parseInt(JVM.getVMOption(name).getValue());
    }

    static void setFreePercent(int percent) {
      // The JVM refuses a minimum above the maximum, also between two calls.
      JVM.setVMOption(MAX_FREE, "100");
      JVM.setVMOption(MIN_FREE, Integer.toString(Math.max(MIN_FREE_PERCENT, percent)));
      JVM.setVMOption(
          MAX_FREE, Integer.toString(Math.clamp(percent + SLACK_PERCENT, MAX_FREE_PERCENT, 100)));
    }
  }

  private final LongSupplier indexBytes;

  /// The least that a collection has left since the last marking.
  private long liveBytes = Long.MAX_VALUE;

  /// Begins unknown, because an earlier member of this process may have raised it.
  private int freePercent = -1;

  private HeapHeadroom(LongSupplier indexBytes) {
    this.indexBytes = indexBytes;
  }

  /// Follows the index until it is closed. Does nothing under another collector.
  ///
  /// @param indexBytes is called after each collection, on the JVM's notification thread
  static HeapHeadroom follow(LongSupplier indexBytes) {
    HeapHeadroom headroom = new HeapHeadroom(indexBytes);
    collectors().forEach(collector -> collector.addNotificationListener(headroom, null, null));
    return headroom;
  }

  /// A listener that stayed would keep the index of a member that has restarted in this process.
  @Override
  public void close() {
    for (NotificationEmitter collector : collectors()) {
      try {
        collector.removeNotificationListener(this);
      } catch (ListenerNotFoundException _) {
        // It was closed before.
      }
    }
  }

  private static List<NotificationEmitter> collectors() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .filter(collector -> collector.getName().startsWith("G1 "))
        .map(NotificationEmitter.class::cast)
        .toList();
  }

  @Override
  public void handleNotification(Notification notification, @Nullable Object handback) {
    long index = indexBytes.getAsLong();
    var pause = GarbageCollectionNotificationInfo.from((CompositeData) notification.getUserData());
    if (pause.getGcName().equals("G1 Concurrent GC")) {
      liveBytes = Long.MAX_VALUE;
    } else if (index < LARGE_INDEX_BYTES || pause.getGcCause().equals("G1 Periodic Collection")) {
      // Only an idle member has periodic collections.
      setFreePercent(0);
    } else {
      MemoryUsage old = pause.getGcInfo().getMemoryUsageAfterGc().get("G1 Old Gen");
      if (old != null) {
        liveBytes = Math.min(liveBytes, old.getUsed());
        setFreePercent(freePercent(old.getUsed(), liveBytes + index, Options.MARKING_PERCENT));
      }
    }
  }

  /// The free share of a heap that holds `usedBytes` and starts marking at `markingBytes`.
  private static int freePercent(long usedBytes, long markingBytes, int markingPercent) {
    return Math.clamp(100 - usedBytes * markingPercent / markingBytes, 0, 99);
  }

  private void setFreePercent(int percent) {
    if (percent != freePercent) {
      freePercent = percent;
      Options.setFreePercent(percent);
    }
  }
}
