package dev.etcdj.server.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds arguments and variables that the JVM could not decode.
///
/// The JVM replaces each such byte with U+FFFD. A path with that character names another file than
/// the one that was given, so the process refuses to start.
public final class ProcessText {
  private static final char REPLACEMENT = '\uFFFD';

  private ProcessText() {}

  /// The reason to refuse these arguments, `ETCD_*` variables or the working directory; empty when
  /// all were decoded. It does not repeat a value, which may be a password.
  public static Optional<String> problem(List<String> arguments, Map<String, String> environment) {
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      if (isDamaged(argument)) {
        return refusal(
            argument.matches("(?s)-[-a-z0-9]+=.*")
                ? "the value of " + argument.substring(0, argument.indexOf('='))
                : "argument " + (i + 1));
      }
    }
    for (Map.Entry<String, String> variable : environment.entrySet()) {
      if (variable.getKey().startsWith("ETCD_") && isDamaged(variable.getValue())) {
        return refusal("the value of " + variable.getKey());
      }
    }
    return isDamaged(System.getProperty("user.dir", ""))
        ? refusal("the name of the working directory")
        : Optional.empty();
  }

  private static boolean isDamaged(String text) {
    return text.indexOf(REPLACEMENT) >= 0;
  }

  private static Optional<String> refusal(String what) {
    return Optional.of(
        "UTF-8".equals(System.getProperty("sun.jnu.encoding"))
            ? what + " is not valid UTF-8; use a symbolic link for a file with such a name"
            : what + " is not ASCII, and the JVM has no UTF-8 locale; install the locale C.UTF-8");
  }
}
