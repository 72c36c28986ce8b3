package dev.etcdj.server.durable.convert;

import com.sun.management.OperatingSystemMXBean;
import dev.etcdj.core.statemachine.space.IndexMemory;
import dev.etcdj.server.config.ServerConfig;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Predicts the heap of a member from another process in the same cgroup.
final class MemberHeap {
  private static final Pattern MEM_TOTAL = Pattern.compile("MemTotal:\\s*(\\d+) kB");

  private MemberHeap() {}

  /// The heap that the launcher derives from `--memory-limit`, or else from the cgroup's limit.
  /// Without either, it is the JVM's default.
  static long bytes(ServerConfig config) {
    if (config.limits().memoryBytes() > 0) {
      return IndexMemory.heapBytes(config.limits().memoryBytes());
    }
    if (!(ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system)) {
      return Runtime.getRuntime().maxMemory();
    }
    long usable = system.getTotalMemorySize();
    return usable < machineBytes() ? IndexMemory.heapBytes(usable) : usable / 4;
  }

  /// @return 0 if it is unknown, as on systems without cgroups
  private static long machineBytes() {
    try {
      Matcher total = MEM_TOTAL.matcher(Files.readString(Path.of("/proc/meminfo")));
      return total.find() ? Long.parseLong(total.group(1)) << 10 : 0;
    } catch (IOException e) {
      return 0;
    }
  }
}
