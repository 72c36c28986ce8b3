package dev.etcdj.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: `docs/etcdutl-j.md` shows what each command prints for `--help`.
/// `-Drewrite=true` writes the page again.
class EtcdutlReferenceTest {
  private static final Path PAGE = Path.of("../docs/etcdutl-j.md");

  private static final String HEAD =
      """
      # The offline tool

      <!-- Written by EtcdutlReferenceTest from the program's help. -->

      `bin/etcdutl-j` works on backups and on the data directories of stopped members; only
      `undo` calls a running cluster. It has the
      commands, flags, exit codes and help texts of etcdutl 3.7, and some additional commands.
      The flags of the first section apply to all commands.
      [divergence.md](divergence.md#the-command-line) lists the differences.
      """;

  @Test
  void thePageIsUpToDate() throws IOException {
    String page =
        OfflineCommands.TABLE.names().stream()
            .flatMap(name -> Stream.of("", name.split(" ", 2)[0], name))
            .distinct()
            .filter(command -> !command.equals("help"))
            .map(EtcdutlReferenceTest::section)
            .collect(Collectors.joining("", HEAD, ""));
    if (Boolean.getBoolean("rewrite")) {
      Files.writeString(PAGE, page);
    }
    assertEquals(page, Files.readString(PAGE), "-Drewrite=true updates " + PAGE);
  }

  private static String section(String command) {
    ByteArrayOutputStream help = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(help, true, UTF_8);
    List<String> arguments = List.of((command + " --help").strip().split(" "));
    assertEquals(0, new Etcdutl(out, out).run(arguments), command);
    String text = help.toString(UTF_8);
    String shown = command.isEmpty() ? text : withoutCommonLines(text);
    return "\n## %s\n\n```text\n%s\n```\n"
        .formatted(("etcdutl-j " + command).strip(), shown.strip());
  }

  /// The page shows the global flags and the hint only for the program itself.
  private static String withoutCommonLines(String help) {
    return help.replaceAll("(?m)^Global Flags:\n( .*\n)+", "")
        .replaceAll("(?m)^(  -h, --help +help for |Use \"etcdutl ).*\n", "")
        .replaceAll("(?m)^Flags:\n(?! )", "");
  }
}
