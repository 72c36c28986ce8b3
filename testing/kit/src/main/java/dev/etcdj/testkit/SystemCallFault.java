package dev.etcdj.testkit;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/// Makes a system call of the current thread fail, with strace. The call has no effect. The test
/// is skipped where strace is missing or may not attach.
public final class SystemCallFault implements AutoCloseable {
  private static final Path STRACE = Path.of("/usr/bin/strace");

  private final Process strace;
  private final Path output;
  private List<String> trace = List.of();

  private SystemCallFault(Process strace, Path output) {
    this.strace = strace;
    this.output = output;
  }

  /// @param calls the calls in strace's notation, such as `fsync` or `/^rename`
  /// @param error such as `EIO`
  /// @param nth which use of each call fails, from 1
  /// @param paths only calls on these files count, so that the JVM can still load classes
  public static SystemCallFault inject(String calls, String error, int nth, Path... paths) {
    assumeTrue(Files.isExecutable(STRACE), "needs strace");
    try {
      Path thread = Files.readSymbolicLink(Path.of("/proc/thread-self")).getFileName();
      Path output = Files.createTempFile("strace-", ".log");
      List<String> command = new ArrayList<>(List.of(STRACE.toString(), "--attach=" + thread));
      command.addAll(List.of("--output=" + output, "--signal=none"));
      command.add("--inject=" + calls + ":error=" + error + ":when=" + nth);
      for (Path path : paths) {
        command.add("--trace-path=" + path);
      }
      Process strace = new ProcessBuilder(command).start();
      List<String> errors = new ArrayList<>();
      for (String line; (line = strace.errorReader().readLine()) != null; errors.add(line)) {
        if (line.endsWith(" attached")) {
          return new SystemCallFault(strace, output);
        }
      }
      Files.delete(output);
      assertTrue(errors.toString().contains("ptrace"), errors::toString);
      return abort("needs strace, with the right to attach: " + errors);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Calls `run` with 1, 2, 3 and so on, for as long as it returns that its fault [#wasInjected].
  public static void atEachCall(IntPredicate run) {
    int nth = 1;
    while (run.test(nth)) {
      nth++;
    }
    assertTrue(nth > 1, "the system call was never made");
  }

  /// After [#close], returns the calls on the files, one a line.
  public List<String> trace() {
    return trace;
  }

  /// After [#close], returns whether a call has failed.
  public boolean wasInjected() {
    return trace.stream().anyMatch(call -> call.endsWith("(INJECTED)"));
  }

  @Override
  public void close() {
    // Process.destroy would close the pipe to which strace still writes.
    strace.toHandle().destroy();
    strace.onExit().join();
    try {
      trace = Files.readAllLines(output);
      Files.delete(output);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
