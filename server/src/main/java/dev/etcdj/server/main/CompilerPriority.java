package dev.etcdj.server.main;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.etcdj.wal.io.Libc;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;

/// Lowers the CPU priority of C2's threads on Linux, so that requests come first after a start.
/// The JVM's own option would also lower C1, which requests need at once. Three new members on
/// two cores serve 1.18 times as many concurrent puts with it. The lowest priority gains no more.
final class CompilerPriority {
  /// How much is added to the nice value. The launcher sets it.
  private static final String NICE = "etcdj.compilerNice";

  private static final Path PROCESS = Path.of("/proc/self");
  private static final int PRIO_PROCESS = 0;

  /// The index of the nice value in a thread's `stat`, among the fields after the name.
  private static final int NICE_FIELD = 16;

  private CompilerPriority() {}

  /// Does nothing where the system does not support or allow it.
  static void lower() {
    int increment = Integer.getInteger(NICE, 0);
    if (increment <= 0) {
      return;
    }
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(PROCESS.resolve("task"))) {
      // The IDs in a /proc of another PID namespace would name other processes.
      if (PROCESS.toRealPath().endsWith(Long.toString(ProcessHandle.current().pid()))) {
        threads.forEach(thread -> lowerIfC2(thread, increment));
      }
    } catch (IOException _) {
      // The system has no /proc.
    }
  }

  private static void lowerIfC2(Path thread, int increment) {
    try {
      String stat = Files.readString(thread.resolve("stat"), ISO_8859_1);
      if (stat.contains("(C2 Compiler")) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        var _ =
            Libc.require(
                "setpriority",
                PRIO_PROCESS,
                Integer.parseInt(thread.getFileName().toString()),
                Integer.parseInt(fields[NICE_FIELD]) + increment);
      }
    } catch (IOException _) {
      // The thread has ended, or a sandbox refuses the call.
    }
  }
}
