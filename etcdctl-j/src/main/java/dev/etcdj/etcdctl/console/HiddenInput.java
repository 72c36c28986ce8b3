package dev.etcdj.etcdctl.console;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.util.function.Supplier;

/// Turns off the echo of a terminal on standard input, with `stty` as etcdctl does. The JDK can do
/// that only if standard output is a terminal too.
public final class HiddenInput {
  private HiddenInput() {}

  /// Runs `prompt` without echo. The terminal is also restored if a signal ends the process.
  ///
  /// @throws Failure if the input would be visible
  public static String read(Console console, Supplier<String> prompt) {
    if (!console.in().equals(System.in) || !isTerminal()) {
      return prompt.get();
    }
    String settings = stty("-g");
    Thread restore = new Thread(() -> stty(settings), "restore-echo");
    Runtime.getRuntime().addShutdownHook(restore);
    try {
      stty("-echo");
      return prompt.get();
    } finally {
      stty(settings);
      try {
        Runtime.getRuntime().removeShutdownHook(restore);
      } catch (IllegalStateException _) {
        // A signal is ending the process.
      }
    }
  }

  @SuppressWarnings("restricted")
  private static boolean isTerminal() {
    Linker linker = Linker.nativeLinker();
    var isatty =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("isatty"),
            FunctionDescriptor.of(JAVA_INT, JAVA_INT));
    try {
      return (int) isatty.invokeExact(0) == 1;
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call the C library", e);
    }
  }

  private static String stty(String argument) {
    try {
      Process process =
          new ProcessBuilder("stty", argument).inheritIO().redirectOutput(Redirect.PIPE).start();
      String printed = new String(process.getInputStream().readAllBytes(), US_ASCII).strip();
      if (process.onExit().join().exitValue() != 0) {
        throw new IOException("stty failed");
      }
      return printed;
    } catch (IOException e) {
      throw new Failure(Failure.ERROR, "cannot hide the password: " + e.getMessage());
    }
  }
}
