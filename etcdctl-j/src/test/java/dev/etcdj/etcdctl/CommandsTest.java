package dev.etcdj.etcdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.etcdctl.console.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Guarantee: every command and flag of etcdctl is here, with its type and default, and no other
/// command but `backup` and those in `CommandTree.OWN`.
/// Method: the same walk through the help texts of both programs. That of etcdctl 3.7.5 is
/// recorded:
/// `-Doracle.etcdctl=<program> -Dgolden.record=true` walks it anew.
/// Our own help texts are `docs/etcdctl-j.md`, which `-Drewrite=true` writes again.
class CommandsTest {
  private static final Path RECORDED = Path.of("src/test/resources/golden/commands.txt");
  private static final Pattern COMMAND =
      Pattern.compile("^  ([a-z][a-z-]*) +(?:[A-Z]|commands ).*$", Pattern.MULTILINE);
  private static final Pattern FLAG =
      Pattern.compile(
          "^ +(-[a-zA-Z], )?(--[a-z-]+)( [a-z]+[0-9]*)?  .*?(\\(default [^)]*\\))?$",
          Pattern.MULTILINE);

  private static final Path PAGE = Path.of("../docs/etcdctl-j.md");
  private static final String PAGE_HEAD =
      """
      # The command line client

      <!-- Written by CommandsTest from the program's help. -->

      `bin/etcdctl-j` has the commands, flags, output formats and exit codes of etcdctl 3.7, and
      adds `backup`, `doctor`, `du`, `slow`, `top` and `ui`. `etcdctl-j options` lists the global
      flags. You can also set them in the environment, for example `ETCDCTL_ENDPOINTS` for
      `--endpoints`.
      [divergence.md](divergence.md#the-command-line) lists the differences.
      """;

  @Test
  void everyCommandAndFlagIsHere() throws IOException {
    if (Boolean.getBoolean("golden.record")) {
      Files.write(RECORDED, walk(CommandsTest::oracle));
    }
    if (System.getProperty("oracle.etcdctl") != null) {
      assertEquals(Files.readAllLines(RECORDED), walk(CommandsTest::oracle));
    }
    List<String> shared =
        walk(CommandsTest::here).stream()
            .filter(line -> !line.startsWith("backup"))
            .filter(line -> !line.contains(" --decode"))
            .filter(line -> !CommandTree.OWN.contains(line.split(" ")[0]))
            .toList();
    assertEquals(Files.readString(RECORDED), String.join("\n", shared) + "\n");
  }

  /// Completion scripts are each program's own, so they cannot be compared.
  @Test
  void everyCommandOfEtcdctlIsInAGoldenSession() throws IOException {
    List<String> missing = new ArrayList<>(Files.readAllLines(RECORDED));
    missing.removeIf(line -> line.contains(" -"));
    try (DirectoryStream<Path> sessions =
        Files.newDirectoryStream(RECORDED.resolveSibling("."), "*.txt")) {
      for (Path session : sessions) {
        for (String line : Files.readAllLines(session, StandardCharsets.ISO_8859_1)) {
          missing.removeIf(command -> (line + " ").startsWith("$ " + command + " "));
        }
      }
    }
    assertEquals(List.of("completion"), missing);
  }

  @Test
  void thePageShowsEveryHelpText() throws IOException {
    Map<String, String> sections = new TreeMap<>();
    walk(
        arguments -> {
          String help = here(arguments);
          String title = ("etcdctl-j " + String.join(" ", arguments)).replace(" --help", "");
          String shown = title.equals("etcdctl-j") ? help : withoutCommonLines(help);
          sections.put(title, "\n## %s\n\n```text\n%s\n```\n".formatted(title, shown.strip()));
          return help;
        });
    String page = PAGE_HEAD + String.join("", sections.values());
    if (Boolean.getBoolean("rewrite")) {
      Files.writeString(PAGE, page);
    }
    assertEquals(page, Files.readString(PAGE), "-Drewrite=true updates " + PAGE);
  }

  @Test
  void whatEtcdctlDoesNotHaveMakesNoShortNameAmbiguous() {
    assertEquals("txn", CommandTree.find(List.of("t")).words());
    assertEquals("downgrade", CommandTree.find(List.of("do")).words());
    assertEquals("snapshot", CommandTree.find(List.of("s")).words());
    assertEquals("top", CommandTree.find(List.of("top")).words());
  }

  /// The page shows the hints only for the program itself, and leaves out the flag `--help`.
  private static String withoutCommonLines(String help) {
    return help.replaceAll("(?m)^(  -h, --help +help for |Use \"etcdctl ).*\n", "")
        .replaceAll("(?m)^Flags:\n(?! )", "");
  }

  private static List<String> walk(Function<List<String>, String> program) {
    List<String> found = new ArrayList<>();
    flags("", program.apply(List.of("options")), found);
    walk(List.of(), program, found);
    return found.stream().sorted().toList();
  }

  private static void walk(
      List<String> words, Function<List<String>, String> program, List<String> found) {
    List<String> asked = new ArrayList<>(words);
    asked.add("--help");
    String help = program.apply(asked);
    String name = String.join(" ", words);
    List<String> commands =
        COMMAND.matcher(help).results().map(line -> line.group(1)).sorted().toList();
    if (commands.isEmpty()) {
      found.add(name);
      flags(name, help, found);
    }
    for (String command : commands) {
      if (!command.equals("help") && !command.equals("options")) {
        List<String> longer = new ArrayList<>(words);
        longer.add(command);
        walk(longer, program, found);
      }
    }
  }

  private static void flags(String command, String help, List<String> found) {
    Matcher flag = FLAG.matcher(help);
    while (flag.find()) {
      StringBuilder line = new StringBuilder(command);
      for (int part = 1; part <= flag.groupCount(); part++) {
        String text = flag.group(part) == null ? "" : flag.group(part).strip();
        line.append(text.isEmpty() ? "" : " " + text);
      }
      found.add(line.toString());
    }
  }

  private static String here(List<String> arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Console console = new Console(new ByteArrayInputStream(new byte[0]), out, out, Map.of());
    assertEquals(0, Etcdctl.run(arguments, console), () -> String.join(" ", arguments));
    return out.toString(StandardCharsets.UTF_8);
  }

  private static String oracle(List<String> arguments) {
    List<String> command = new ArrayList<>(List.of(System.getProperty("oracle.etcdctl")));
    command.addAll(arguments);
    try {
      Process process = new ProcessBuilder(command).start();
      return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
