package dev.etcdj.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.Etcdctl;
import dev.etcdj.etcdctl.console.Console;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: a command that is given to the wrong tool names the right one.
class EtcdutlHintsTest {
  @ParameterizedTest
  @CsvSource({
    "snapshot save f, etcdctl snapshot save",
    "member list, etcdctl member",
    "backup status, etcdctl backup status",
    "rm k, etcdctl del",
    "restore f, snapshot restore",
    "status f, snapshot status",
    "backup ls, list",
    "defrag --datadir d, --data-dir",
  })
  void theFirstSuggestionIsWhatWasMeant(String line, String expected) {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, UTF_8);
    assertEquals(1, new Etcdutl(out, out).run(List.of(line.split(" "))));
    String error = printed.toString(UTF_8);
    assertTrue(error.contains("Did you mean this?\n\t" + expected + "\n"), error);
  }

  /// etcdctl-j cannot depend on this module, so it has its own list of the commands.
  @Test
  void theClientKnowsEveryOfflineCommand() {
    for (String name : OfflineCommands.TABLE.names()) {
      if (!name.equals("help")
          && Etcdctl.commands().stream().noneMatch(own -> own.startsWith(name))) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Console console = new Console(InputStream.nullInputStream(), out, out, Map.of());
        assertEquals(1, Etcdctl.run(List.of(name.split(" ")), console));
        assertTrue(out.toString(UTF_8).contains("etcdutl " + name), out.toString(UTF_8));
      }
    }
  }
}
