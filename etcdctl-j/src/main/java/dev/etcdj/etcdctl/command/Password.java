package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.console.HiddenInput;
import dev.etcdj.etcdctl.console.LineReader;

/// Passwords that are typed, or come from another program.
final class Password {
  private Password() {}

  /// Asks for one, which a terminal does not show.
  static String ask(String question, Console console) {
    try {
      return HiddenInput.read(
              console,
              () -> {
                console.print(question);
                console.flush();
                return new LineReader(console.in()).nextOrRest();
              })
          .strip();
    } catch (Failure unreadable) {
      throw new Failure(Failure.ERROR, "failed during password entry: " + unreadable.text());
    } finally {
      console.line("");
    }
  }

  /// Asks for one that is to be set. etcdctl reports an unreadable input differently here.
  static String askNew(String question, Console console) {
    try {
      return ask(question, console);
    } catch (Failure unreadable) {
      throw new Failure(Failure.BAD_ARGS, "failed to ask password: " + unreadable.text());
    }
  }

  /// The first word of standard input.
  static String word(Console console) {
    return new LineReader(console.in()).nextOrRest().strip().split("\\s+", 2)[0];
  }
}
