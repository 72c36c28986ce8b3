package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.files.FileErrors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Prepares the program that `lock` or `watch` runs. It gets its arguments and variables as the
/// bytes that were given, and the caller's locale.
final class ChildProcess {
  /// `bin/etcdctl-j` changes these for the JVM, and keeps the caller's as `ETCDJ_CALLER_NAME`.
  private static final List<String> LOCALE_VARIABLES = List.of("LC_ALL", "LANGUAGE");

  /// Takes a count, that many variables, and a command; all with octal escapes.
  private static final String UNESCAPE_AND_RUN =
      """
      count=$1; shift; words=()
      for word; do printf -v word %b "$word"; words+=("$word"); done
      export "${words[@]:0:count}"
      exec -- "${words[@]:count}"
      """;

  private ChildProcess() {}

  /// A builder whose process shares this one's streams.
  ///
  /// @param variables what to add to the environment; at least one
  static ProcessBuilder builder(List<String> program, Map<String, String> variables) {
    ProcessBuilder builder = new ProcessBuilder(program).inheritIO();
    Map<String, String> environment = builder.environment();
    for (String name : LOCALE_VARIABLES) {
      String callers = environment.remove("ETCDJ_CALLER_" + name);
      if (callers != null) {
        environment.compute(name, (_, _) -> callers.isEmpty() ? null : callers);
      }
    }
    if (program.stream().allMatch(RawText::isNative)
        && variables.values().stream().allMatch(RawText::isNative)) {
      environment.putAll(variables);
      return builder;
    }
    // The JVM cannot pass these bytes on. Bash can, and the launcher needs it anyway.
    List<String> command = new ArrayList<>(List.of("bash", "-c", UNESCAPE_AND_RUN, "etcdctl"));
    command.add(Integer.toString(variables.size()));
    variables.forEach((name, value) -> command.add(escape(name + "=" + value)));
    program.forEach(word -> command.add(escape(word)));
    return builder.command(command);
  }

  /// Returns Go's error for a program that could not be started.
  static String startError(String program, IOException failure) {
    if (!program.contains("/")) {
      return "exec: " + GoText.quote(program) + ": executable file not found in $PATH";
    }
    // The JDK writes `error=2, REASON` or `error: 2 (REASON)`.
    String reason =
        String.valueOf(failure.getMessage())
            .replaceFirst("(?s).*error(?:=\\d+, |: \\d+ \\()([^)]*).*", "$1");
    return FileErrors.withUser("fork/exec " + program + ": " + reason.toLowerCase(Locale.ROOT));
  }

  private static String escape(String text) {
    StringBuilder escaped = new StringBuilder();
    for (byte b : RawText.encode(text)) {
      if (b < 0 || b == '\\') {
        escaped.append("\\0").append(Integer.toOctalString(b & 0xff));
      } else {
        escaped.append((char) b);
      }
    }
    return escaped.toString();
  }
}
