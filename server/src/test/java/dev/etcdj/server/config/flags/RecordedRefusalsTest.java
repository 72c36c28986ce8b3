package dev.etcdj.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.etcdj.server.cluster.join.ClusterDiscovery;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: what etcd refuses is refused, in its order, with its words and its exit code.
///
/// Method: each case of `etcd-3.7.1-refusals.txt` is a command line, perhaps with variables before
/// it and a configuration file below it, and what etcd 3.7.1 answered. `-Doracle.etcd=<binary>`
/// asks etcd again, and `-Drewrite=true` then writes the file.
class RecordedRefusalsTest {
  private static final Path RECORD =
      Path.of("src/test/resources/dev/etcdj/server/config/flags/etcd-3.7.1-refusals.txt");
  private static final String FILE = "settings.yml";

  @TempDir Path folder;

  /// @param answer exit code and text
  private record Case(String command, String file, String answer) {
    List<String> arguments() {
      return List.of(command.split(" ")).stream().filter(word -> !isVariable(word)).toList();
    }

    Map<String, String> variables() {
      Map<String, String> variables = new HashMap<>();
      for (String word : command.split(" ")) {
        if (isVariable(word)) {
          variables.put(
              word.substring(0, word.indexOf('=')), word.substring(word.indexOf('=') + 1));
        }
      }
      return variables;
    }

    private static boolean isVariable(String word) {
      return word.matches("[A-Z_]+=.*");
    }
  }

  @Test
  void refusalsAreEtcds() throws Exception {
    List<Case> cases = read();
    assertTrue(cases.size() > 80, "found " + cases.size() + " cases");
    String etcd = System.getProperty("oracle.etcd");
    StringBuilder record = new StringBuilder();
    List<String> differences = new ArrayList<>();
    for (Case each : cases) {
      Files.writeString(folder.resolve(FILE), each.file);
      String expected = etcd == null ? each.answer : ask(etcd, each);
      record.append(text(each, expected));
      String found = own(each);
      // A hint may follow etcd's text.
      if (!found.matches(Pattern.quote(expected) + "(; (expected|did you mean) .*)?")) {
        differences.add(
            "%s%n  etcd:   %s%n  etcd-j: %s%n".formatted(each.command, expected, found));
      }
    }
    if (etcd != null && Boolean.getBoolean("rewrite")) {
      Files.writeString(RECORD, record);
    }
    assertEquals(List.of(), differences);
  }

  private static List<Case> read() throws IOException {
    List<Case> cases = new ArrayList<>();
    for (String block : Files.readString(RECORD).split("\n\n")) {
      List<String> lines = block.strip().lines().toList();
      StringBuilder file = new StringBuilder();
      for (String line : lines.subList(1, lines.size() - 1)) {
        file.append(line.substring(2)).append('\n');
      }
      cases.add(new Case(lines.getFirst().substring(2), file.toString(), lines.getLast()));
    }
    return cases;
  }

  private static String text(Case each, String answer) {
    String file = each.file.isEmpty() ? "" : each.file.strip().indent(2).replaceAll("(?m)^ ", "|");
    return "$ " + each.command + "\n" + file + answer + "\n\n";
  }

  private String own(Case each) {
    String[] arguments =
        each.arguments().stream()
            .map(argument -> argument.replace(FILE, folder.resolve(FILE).toString()))
            .toArray(String[]::new);
    try {
      if (new ConfigLoader(each.variables(), "").load(arguments)
          instanceof ConfigLoader.Request.Run(ServerConfig config)) {
        var _ = ClusterDiscovery.find(config);
      }
      return "started";
    } catch (StartException e) {
      return ("1 discovery failed: " + e.getMessage()).stripTrailing();
    } catch (ConfigException e) {
      String line = e.kind().logLine();
      return (e.exitCode() + " " + (line.isEmpty() ? "" : line + ": ") + e.getMessage())
          .stripTrailing();
    }
  }

  private String ask(String etcd, Case each) throws Exception {
    List<String> command = new ArrayList<>(each.arguments());
    command.addFirst(etcd);
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
    builder.environment().putAll(each.variables());
    Path output = folder.resolve("output");
    // A member that has data looks at fewer flags.
    command.add(1, "--data-dir=" + Files.createTempDirectory(folder, "data"));
    Process process = builder.redirectOutput(output.toFile()).start();
    if (!process.waitFor(10, TimeUnit.SECONDS)) {
      process.destroyForcibly().waitFor();
      return "started";
    }
    return (process.exitValue() + " " + refusal(Files.readAllLines(output))).stripTrailing();
  }

  /// The line that says why: plain text before the usage, or the last of the log that is no mere
  /// information.
  private static String refusal(List<String> lines) {
    String refusal = "";
    for (String line : lines) {
      if (!line.startsWith("{")) {
        return line.replaceFirst("^panic: ", "");
      }
      JsonObject json = JsonParser.parseString(line).getAsJsonObject();
      String message = json.get("msg").getAsString();
      for (String key : List.of("error", "environment-variable")) {
        if (json.has(key) && !message.startsWith("advertise client URLs")) {
          refusal = message + ": " + json.get(key).getAsString();
        }
      }
    }
    return refusal;
  }
}
