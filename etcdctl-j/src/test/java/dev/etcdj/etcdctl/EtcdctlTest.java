package dev.etcdj.etcdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.console.Console;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: bad input is one line on standard error and the documented exit code, before any
/// server is asked. Source: etcdctl 3.7.1.
class EtcdctlTest {
  @ParameterizedTest
  @CsvSource({
    "No space left on device, 1, Error: cannot write the output: No space left on device",
    "Broken pipe, 0, ''"
  })
  void lostOutputIsAnErrorUnlessItsReaderHasLeft(String cause, int exit, String message) {
    OutputStream out =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            throw new IOException(cause);
          }
        };
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Console console = new Console(new ByteArrayInputStream(new byte[0]), out, err, Map.of());
    assertEquals(exit, Etcdctl.run(List.of("version"), console));
    assertEquals(message, err.toString(StandardCharsets.UTF_8).strip());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "put | 128 | put command needs 1 argument and input from stdin or 2 arguments",
        "get | 128 | get command needs one argument as key and an optional argument as range_end",
        "get foo --bogus | 1 | unknown flag: --bogus",
        "get foo -x | 1 | unknown shorthand flag: 'x' in -x",
        "put foo -1 | 1 | unknown shorthand flag: '1' in -1",
        "get foo --rev | 1 | flag needs an argument: --rev",
        "get foo -w | 1 | flag needs an argument: 'w' in -w",
        "get foo --prefix=zz | 1 | invalid argument \"zz\" for \"--prefix\" flag:"
            + " strconv.ParseBool: parsing \"zz\": invalid syntax",
        "get foo -w yaml | 4 | unsupported output format",
        "get foo --order=UP | 4 | bad sort order UP",
        "get foo --cert= | 128 | empty string is passed to --cert option",
        "get foo --endpoints= | 2 | etcdclient: no available endpoints",
        "defrag --endpoints= | 2 | etcdclient: no available endpoints",
        "endpoint status --endpoints= | 2 | etcdclient: no available endpoints",
        "endpoint health --endpoints=, | 2 | etcdclient: no available endpoints",
        "get foo --endpoints=h:port | 2 | bad port in endpoint h:port",
        "compaction abc | 1 | strconv.ParseInt: parsing \"abc\": invalid syntax",
        "lease revoke zz | 128 | bad lease ID arg (strconv.ParseInt: parsing \"zz\": invalid"
            + " syntax), expecting ID in Hex",
        "txn extra | 128 | txn command does not accept argument",
        "--no-sync x get k | 1 | unknown flag: --no-sync",
        "snapshot restore f --data-dir d | 1 | etcdctl has no \"snapshot restore\": use"
            + " \"etcdutl snapshot restore\"",
        "defrag --data-dir=d | 1 | etcdctl has no \"defrag --data-dir\": use"
            + " \"etcdutl defrag --data-dir\"",
        "backup --data-dir a --backup-dir b | 1 | etcdctl has no \"backup --data-dir\": use"
            + " \"etcdctl snapshot save\"",
        "txn | 3 | EOF",
        "watch | 128 | bad number of arguments",
      })
  void badInputIsOneLine(String line, int exit, String message) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Console console = new Console(new ByteArrayInputStream(new byte[0]), out, err, Map.of());
    assertEquals(exit, Etcdctl.run(List.of(line.strip().split(" ")), console));
    assertEquals("Error: " + message + "\n", err.toString(StandardCharsets.UTF_8));
    assertEquals(0, out.size());
  }

  @ParameterizedTest
  @CsvSource({
    "lease garnt 5, '\tgrant'",
    "gte k, '\tget'",
    "get k --perfix, '\t--prefix'",
    "help lease bogus, unknown command",
    "member --bogus, unknown flag",
    "endpoint --cluster --cluter status, unknown flag: --cluter",
    "lease, no command",
    "--hex member, no command",
    "-- get k, no command"
  })
  void aLineThatRunsNoCommandFails(String line, String message) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Console console = new Console(new ByteArrayInputStream(new byte[0]), out, out, Map.of());
    assertEquals(1, Etcdctl.run(List.of(line.split(" ")), console));
    assertTrue(out.toString(StandardCharsets.UTF_8).contains(message));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ls / | get --prefix --keys-only \"\"",
        "rm k | del",
        "delete k | del",
        "set k v | put",
        "status | endpoint status; doctor",
        "member ls | list",
        "member delete 1 | remove",
        "user rm a | delete",
        "lease ttl 1 | timetolive",
        "grant 5 | lease grant",
        "restore f | etcdutl backup restore; etcdutl snapshot restore",
        "undo /a | etcdutl undo",
        "rollback | etcdutl undo",
        "memebr list | member",
        "cp a b | ''",
        "--ca-file ca.pem get k | --cacert",
        "get k --recursive | --prefix",
        "put k v --recursive | ''",
        "get k --endpoint=a | --endpoints",
        "get k --new | ''",
      })
  void aMistakeGetsOnlyTheSuggestionsThatFit(String line, String expected) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Console console = new Console(new ByteArrayInputStream(new byte[0]), out, out, Map.of());
    assertEquals(1, Etcdctl.run(List.of(line.split(" ")), console));
    String error = out.toString(StandardCharsets.UTF_8);
    assertTrue(error.startsWith("Error: unknown "), error);
    List<String> suggested =
        error.lines().filter(each -> each.startsWith("\t")).map(String::strip).toList();
    assertEquals(expected, String.join("; ", suggested));
  }

  @ParameterizedTest
  @CsvSource({
    "get k --cacert absent, open absent: no such file or directory (",
    "get k --cacert src, read src: is a directory (",
    "get k --cert pom.xml --key pom.xml, 'certificate input (file pom.xml, '",
    "snapshot save absent/db, absent/db.part: no such file or directory) ("
  })
  void anErrorAboutAFileNamesThePathTheReasonAndTheUser(String line, String message) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Map<String, String> variables = Map.of("ETCDCTL_ENDPOINTS", "unix://target/absent");
    Console console = new Console(new ByteArrayInputStream(new byte[0]), out, out, variables);
    assertTrue(Etcdctl.run(List.of(line.split(" ")), console) > 0);
    String error = out.toString(StandardCharsets.UTF_8);
    assertTrue(error.contains(message + "running as user "), error);
  }

  @ParameterizedTest
  @CsvSource({
    "--consistency s get k, get",
    "--prefix get del, get",
    "--prefix k get, get",
    "--prefix /a make-mirror b, make-mirror",
    "endpoint --cluster health, endpoint health",
    "user --new-user-password list add app, user add"
  })
  void aFlagMayStandBeforeItsCommand(String line, String command) {
    assertEquals(command, CommandTree.find(List.of(line.split(" "))).words());
  }
}
