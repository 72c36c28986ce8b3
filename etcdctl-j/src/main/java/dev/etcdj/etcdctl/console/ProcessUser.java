package dev.etcdj.etcdctl.console;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Adds this process's user to an error about a file. In a container or a unit, it is often not the
/// user that the operator expects.
public final class ProcessUser {
  private static final String RUNNING_AS = "running as user ";

  private ProcessUser() {}

  /// Completes an error that has the path and the reason.
  public static String addTo(String error) {
    return error + " (" + RUNNING_AS + user() + ")";
  }

  /// Completes an error that has only the reason.
  public static String addTo(String error, String path) {
    return error + " (file " + path + ", " + RUNNING_AS + user() + ")";
  }

  /// The number is what `chown` needs outside a container.
  private static Object user() {
    try {
      return Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    } catch (IOException _) {
      return System.getProperty("user.name", "?");
    }
  }
}
