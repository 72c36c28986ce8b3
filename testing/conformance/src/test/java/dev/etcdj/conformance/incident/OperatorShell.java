package dev.etcdj.conformance.incident;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.etcdctl.Etcdctl;
import dev.etcdj.etcdctl.console.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Runs command lines as an operator would paste them. Bash interprets a line and runs any other
/// program; the calls of `etcdctl-j` are then made in this JVM, which saves its start.
final class OperatorShell {
  /// Prints each call's variables and arguments.
  private static final String RECORDER =
      """
      etcdctl-j() {
        printf '\\001'
        for name in "${!ETCDCTL_@}"; do printf 'E%s=%s\\0' "$name" "${!name}"; done
        printf 'A%s\\0' "$@"
      }
      """;

  final Map<String, String> environment = new HashMap<>();

  /// What the operator types at a prompt.
  String input = "";

  /// @param succeeded for `doctor`, also if it has findings
  record Result(boolean succeeded, String out, String err) {}

  Result run(String line) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-c", RECORDER + line).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCDCTL_"));
    builder.environment().putAll(environment);
    Process bash = builder.start();
    String[] parts = new String(bash.getInputStream().readAllBytes(), UTF_8).split("\001", -1);
    Result result = new Result(bash.waitFor() == 0, parts[0], "");
    for (int i = 1; i < parts.length && result.succeeded; i++) {
      result = etcdctl(parts[i]);
    }
    return result;
  }

  private Result etcdctl(String recorded) {
    List<String> arguments = new ArrayList<>();
    Map<String, String> variables = new HashMap<>();
    for (String word : recorded.split("\0", -1)) {
      if (word.startsWith("A")) {
        arguments.add(word.substring(1));
      } else if (word.startsWith("E")) {
        String[] variable = word.substring(1).split("=", 2);
        variables.put(variable[0], variable[1]);
      }
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exit =
        Etcdctl.run(
            arguments,
            new Console(new ByteArrayInputStream(input.getBytes(UTF_8)), out, err, variables));
    boolean reported = arguments.contains("doctor") && exit < 3 && out.size() > 0;
    return new Result(exit == 0 || reported, out.toString(UTF_8), err.toString(UTF_8));
  }
}
