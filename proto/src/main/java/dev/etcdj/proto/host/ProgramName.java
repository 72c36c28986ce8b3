package dev.etcdj.proto.host;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;

/// The name by which the user called this program.
public final class ProgramName {
  /// The launcher sets it to its own path.
  private static final String PROPERTY = "etcdj.program";

  private ProgramName() {}

  /// Returns the name, or `fallback` if no launcher started this JVM.
  public static String or(String fallback) {
    String path = System.getProperty(PROPERTY, fallback);
    return path.substring(path.lastIndexOf('/') + 1);
  }

  /// Gives the process this name, by which `pgrep` and `ps -C` look it up.
  public static void nameProcess() {
    String name = or("");
    if (!name.isEmpty()) {
      try (OutputStream comm = new FileOutputStream("/proc/self/comm")) {
        comm.write(name.getBytes(StandardCharsets.UTF_8));
      } catch (IOException ignored) {
        // The system has no /proc, or it is read-only.
      }
    }
  }
}
