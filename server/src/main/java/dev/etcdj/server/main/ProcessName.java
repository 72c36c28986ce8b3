package dev.etcdj.server.main;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/// Names the process after its launcher, so that `pgrep` and `ps -C` find it.
final class ProcessName {
  private ProcessName() {}

  static void set() {
    String launcher = System.getProperty("etcdj.program", "");
    String name = launcher.substring(launcher.lastIndexOf('/') + 1);
    if (!name.isEmpty()) {
      try (OutputStream comm = new FileOutputStream("/proc/self/comm")) {
        comm.write(name.getBytes(StandardCharsets.UTF_8));
      } catch (IOException _) {
        // The system has no /proc, or it is read-only.
      }
    }
  }
}
