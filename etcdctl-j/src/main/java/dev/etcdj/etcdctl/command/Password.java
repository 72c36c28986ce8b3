package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.console.LineReader;

/// Passwords that are typed, or come from another program.
final class Password {
  private Password() {}

  /// Asks for one, which a terminal does not show.
  static String ask(String question, Console console) {
    console.print(question);
    console.flush();
    java.io.Console terminal = System.console();
    if (terminal != null && terminal.isTerminal()) {
      char[] typed = terminal.readPassword();
      String password = typed == null ? "" : new String(typed);
      if (password.indexOf('\uFFFD') >= 0) { // the JVM has replaced bytes
        throw new Failure(Failure.BAD_ARGS, "the password is not valid UTF-8");
      }
      return password;
    }
    String line = new LineReader(console.in()).next();
    console.line("");
    return line == null ? "" : line;
  }

  /// The first word of standard input.
  static String word(Console console) {
    String line = new LineReader(console.in()).next();
    return line == null ? "" : line.strip().split("\\s+", 2)[0];
  }
}
