package dev.etcdj.etcdctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: arguments, variables and lines of input are used as the bytes that were given, in
/// any locale. Method: a shell starts the program as a process. Source: etcdctl 3.7.1.
class ArgumentBytesTest {
  /// `$w` in the scripts, as Latin-1: a letter in UTF-8, then a byte that is not UTF-8.
  private static final String WORD = "gr\u00c3\u00bcn\u00ff";

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"C", "C.UTF-8"})
  void argumentsAndVariablesArriveAsGiven(String locale) throws Exception {
    for (String command : List.of("ctl get k --cacert $w", "ETCDCTL_CACERT=$w ctl get k")) {
      String printed = shell(locale, command + " --dial-timeout=1$'\\xc2\\xb5's");
      assertTrue(printed.contains("Error: open " + WORD + ": "), printed);
    }
  }

  @Test
  void keysValuesFilesAndProgramsGetTheBytes() throws Exception {
    try (TestServer server = TestServer.startAnother()) {
      String script =
          """
          export ETCDCTL_ENDPOINTS=%s
          printf '\\nput %%s "\\\\xfe"\\n\\n\\n' $w | ctl txn >/dev/null
          ctl get $w
          ETCDJ_CALLER_LC_ALL=POSIX ctl lock $w -- sh -c 'echo ${ETCD_LOCK_KEY%%/*} $0 $LC_ALL' $w
          ctl snapshot save $w.db >/dev/null; echo *.db
          ctl user add u:$w
          """;
      assertEquals(
          String.join(
              "\n",
              WORD,
              "\u00fe",
              WORD + " " + WORD + " POSIX",
              WORD + ".db",
              "Error: rpc error: code = Internal desc = grpc: error while marshaling: string field"
                  + " contains invalid UTF-8\n"),
          shell("C", script.formatted(server.endpoint())));
    }
  }

  /// What the script prints, a character for each byte.
  private String shell(String locale, String script) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
            "bash",
            "-c",
            "w=$'gr\\xc3\\xbcn\\xff'; program=(\"$@\"); ctl() { \"${program[@]}\" \"$@\"; }\n"
                + script,
            "bash",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "--sun-misc-unsafe-memory-access=allow",
            "-cp",
            System.getProperty("java.class.path"),
            Etcdctl.class.getName());
    builder.environment().keySet().removeIf(name -> name.matches("ETCDCTL_.*|.*JAVA.*OPTIONS"));
    builder.environment().put("LC_ALL", locale);
    Process process = builder.directory(folder.toFile()).redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), ISO_8859_1);
    process.waitFor();
    return printed;
  }
}
