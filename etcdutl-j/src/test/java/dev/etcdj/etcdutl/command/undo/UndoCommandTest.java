package dev.etcdj.etcdutl.command.undo;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.client.transport.UserPassword;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.FlagParser;
import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.etcdutl.command.CommandContext;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: `undo` refuses flags that it would have to ignore, before it connects.
/// `testing/operations/undo` runs the command against clusters.
class UndoCommandTest {
  @ParameterizedTest
  @CsvSource({
    "--revision 2, one prefix",
    "/a /b --revision 2, one prefix",
    "/a --yes, give --time or --revision",
    "/a --revision 0, at least 1",
    "/a --revision 2 --time 1m, not both",
    "/a --time 2999-01-01T00:00:00Z, in the future",
    "/a --snapshot-file f --time 1m, has no times",
    "/a --snapshot-file f --backup-url /b, not both",
    "/a --backup-url /b --yes, give --time or --revision",
    "/a --last-values, needs --time or --revision",
    "/a --last-values --revision 2 --delete, not both",
    "/a --other-cluster, needs --backup-url",
    "/a --since 5m, list of a backup",
    "/a --backup-url /b --since yesterday, --since must be",
    "--namespace=, name of a Kubernetes namespace",
    "/a --namespace shop, --kubernetes-prefix",
    "/a --revision 2 --timeline 1, need --backup-url",
    "/a --revert p, give no prefix",
    "--resume p --revert p, not both",
    "/a --cert c, must both be present",
    "/a --cacert missing, open missing: no such file"
  })
  void aWrongCommandLineNamesItsCause(String arguments, String cause) {
    ByteArrayOutputStream said = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(said, true, UTF_8);
    List<String> line = List.of(("undo --endpoints local://none " + arguments).split(" "));
    assertNotEquals(0, new Etcdutl(out, out).run(line));
    assertTrue(said.toString(UTF_8).contains(cause), said.toString(UTF_8));
  }

  @ParameterizedTest
  @CsvSource({
    "namespaces/jobs, true",
    "pods/jobs/a, true",
    "jobs/jobs/a, true",
    "services/specs/jobs/a, true",
    "example.com/widgets/jobs/a.b, true",
    "jobs/bank/a, false",
    "pods/bank/jobs, false",
    "pods/jobs2/a, false",
    "clusterroles/jobs, false",
    "example.com/jobs/a, false",
    "example.com/jobs/bank/a, false",
    "example.com/namespaces/jobs, false"
  })
  void aNamespaceIsFoundByItsPlaceInTheKey(String key, boolean isChosen) {
    UndoKeys keys =
        new UndoKeys(
            new FlagParser(UndoKeys.FLAGS)
                .parse(List.of("--namespace=jobs", "--kubernetes-prefix=k8s.io/a")));
    assertEquals(isChosen, keys.contains(copyFromUtf8("/k8s.io/a/" + key)));
  }

  @Test
  void aVariableCountsButMayNotContradictAFlag() {
    UndoConnection connection =
        connection(
            "--user o'neil:se:cret -w simple",
            Map.of(
                "ETCDCTL_ENDPOINTS",
                "a:1,b:2",
                "ETCDCTL_INSECURE_TRANSPORT",
                "false",
                "ETCDCTL_WRITE_OUT",
                "json"));
    ClientConfig config = connection.config();
    assertEquals(List.of("a:1", "b:2"), config.endpoints());
    assertEquals(TlsOptions.SYSTEM, config.tls());
    assertEquals(new MessageLimits(Integer.MAX_VALUE, 16 << 20), config.limits());
    assertEquals(new UserPassword("o'neil", "se:cret"), config.user());
    assertEquals(" '--user=o'\\''neil'", connection.asArguments());
    assertThrows(Failure.class, connection("--user a:b", Map.of("ETCDCTL_USER", "root"))::config);
  }

  @Test
  void aMissingPasswordIsReadAsByEtcdctl() {
    assertEquals(
        new UserPassword("app", "typed"), connection("--user app", Map.of()).config().user());
  }

  @Test
  void thePrintedFlagsHaveNoSecret() {
    String line = "--user a:b --password secret --auth-jwt-token secret --max-recv-bytes 0";
    assertEquals(" --max-recv-bytes=0 --user=a:b", connection(line, Map.of()).asArguments());
  }

  private static UndoConnection connection(String line, Map<String, String> environment) {
    var parser = new FlagParser(UndoCommand.COMMAND.with(CommandContext.FLAGS).flags());
    var in = new ByteArrayInputStream("typed\n".getBytes(UTF_8));
    var out = new ByteArrayOutputStream();
    return new UndoConnection(
        parser.parse(List.of(line.split(" "))), new Console(in, out, out, environment));
  }
}
