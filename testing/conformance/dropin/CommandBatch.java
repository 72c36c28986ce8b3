import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import dev.etcdj.etcdctl.Etcdctl;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdutl.Etcdutl;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;

/// Runs many command lines in one JVM. It reads a line of JSON for each, and responds with the exit
/// status and both outputs.
final class CommandBatch {
  private record Line(
      String program, List<String> arguments, Map<String, String> variables, String stdin) {}

  private CommandBatch() {}

  public static void main(String[] arguments) {
    Gson gson = new Gson();
    PrintStream responses = new PrintStream(System.out, true, UTF_8);
    System.setOut(System.err);
    new BufferedReader(new InputStreamReader(System.in, UTF_8))
        .lines()
        .forEach(json -> responses.println(gson.toJson(run(gson.fromJson(json, Line.class)))));
    System.exit(0);
  }

  private static List<Object> run(Line line) {
    var in = new ByteArrayInputStream(line.stdin.getBytes(UTF_8));
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    try {
      int status =
          line.program.equals("etcdctl")
              ? Etcdctl.run(line.arguments, new Console(in, out, err, line.variables))
              : new Etcdutl(new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8))
                  .run(line.arguments);
      return List.of(status, out.toString(ISO_8859_1), err.toString(ISO_8859_1));
    } catch (RuntimeException uncaught) {
      return List.of(-1, "", "a stack trace: " + uncaught);
    }
  }
}
