package dev.etcdj.etcdctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.console.Console;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: endpoints may be Unix domain sockets, and a command that cannot connect names the
/// cause, also outside a terminal. Source: etcdctl 3.7.1.
class ConnectionTest {
  private static final String SHORT = " --command-timeout=100ms --dial-timeout=5s";

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "get k",
        "get k --user=u:p",
        "lease grant 5",
        "endpoint health",
        "endpoint health --cluster",
        "endpoint status",
        "endpoint hashkv",
        "defrag"
      })
  void theCauseIsLoggedOnceBeforeTheError(String command) {
    String file = folder.resolve("missing").toString();
    List<String> lines = run(command + " --endpoints=unix://" + file + SHORT).lines().toList();
    String cause = "\"error\":\"dial unix " + file + ": connect: ";
    assertTrue(lines.getFirst().startsWith("{\"level\":\"warn\""), lines::toString);
    assertEquals(1, lines.stream().filter(line -> line.contains(cause)).count(), lines::toString);
    assertTrue(lines.get(1).contains("context deadline exceeded"), lines::toString);
  }

  @Test
  void socketFilesWorkAndTlsFailuresAreNamed() throws Exception {
    TrainingCertificate own = TrainingCertificate.make(folder);
    String plain = "unix://" + folder + "/plain";
    // The file's name is the name that the certificate must have.
    String secure = "unixs://" + folder + "/127.0.0.1:1";
    String trust = " --cacert=" + own.certificate();
    String identity = " --cert=" + own.certificate() + " --key=" + own.key();
    try (TestServer server =
        TestServer.startAnother(
            "--listen-client-urls={client}," + plain + "," + secure,
            "--cert-file=" + own.certificate(),
            "--key-file=" + own.key(),
            "--trusted-ca-file=" + own.certificate())) {
      String patient = " --command-timeout=60s --dial-timeout=60s";
      String value = "v".repeat(1_000_000);
      assertEquals("OK\n", run("put k " + value + " --endpoints=" + plain + patient));
      assertEquals(
          "k\n" + value + "\n", run("get k --endpoints=" + secure + trust + identity + patient));

      assertCause("authentication handshake failed: ", secure + trust);
      assertCause("certific", secure);
      String wrongKey = " --cert=" + own.certificate() + " --key=" + own.certificate();
      assertCause("Error: tls: no private key in ", secure + wrongKey);
      assertCause("the server requires TLS", secure.replace("unixs", "unix"));
      assertCause("the server does not use TLS", "https://" + server.endpoint());
    }
  }

  private static void assertCause(String cause, String endpointAndFlags) {
    String printed = run("get k --endpoints=" + endpointAndFlags + SHORT);
    assertTrue(printed.lines().findFirst().orElseThrow().contains(cause), printed);
    assertFalse(printed.contains("Exception"), printed);
  }

  private static String run(String line) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Console console = new Console(InputStream.nullInputStream(), out, out, Map.of());
    Etcdctl.run(List.of(line.split(" ")), console);
    return out.toString(UTF_8);
  }
}
