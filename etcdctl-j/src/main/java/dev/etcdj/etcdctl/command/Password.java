package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.HiddenInput;
import dev.etcdj.etcdctl.console.LineReader;

/// Passwords that are typed, or come from another program.
final class Password {
  private Password() {}

  /// Asks for one, which a terminal does not show.
  static String ask(String question, Console console) {
    String line =
        HiddenInput.read(
            console,
            () -> {
              console.print(question);
              console.flush();
              return new LineReader(console.in()).nextOrRest();
            });
    console.line("");
    return line.strip();
  }

  /// The first word of standard input.
  static String word(Console console) {
    return new LineReader(console.in()).nextOrRest().strip().split("\\s+", 2)[0];
  }
}
