package dev.etcdj.etcdctl.console;

import java.io.IOException;
import java.util.function.Supplier;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.terminal.TerminalBuilder.SystemOutput;
import org.jline.terminal.spi.SystemStream;
import org.jline.terminal.spi.TerminalProvider;

/// Turns off the echo of a terminal on standard input. The JDK can do that only if standard output
/// is a terminal too.
public final class HiddenInput {
  private HiddenInput() {}

  /// Runs `prompt` without echo. JLine restores the terminal, also if a signal ends the process.
  ///
  /// @throws Failure if the input would be visible
  public static String read(Console console, Supplier<String> prompt) {
    try {
      if (!console.in().equals(System.in)
          || !TerminalProvider.load("ffm").isSystemStream(SystemStream.Input)) {
        return prompt.get();
      }
      // Standard output may be a pipe, so JLine must not require or query a terminal there.
      // With the type from TERM=dumb, it would leave the echo on.
      try (Terminal terminal =
          TerminalBuilder.builder()
              .system(true)
              .type("ansi")
              .systemOutput(SystemOutput.ForcedSysOut)
              .graphemeCluster(false)
              .dumb(false)
              .nativeSignals(false)
              .build()) {
        terminal.echo(false);
        return prompt.get();
      }
    } catch (IOException | IllegalStateException e) {
      throw new Failure(Failure.ERROR, "cannot hide the password: " + e.getMessage());
    }
  }
}
