package dev.etcdj.etcdutl.command.member;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.testkit.TestAuthority;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: `check` names what a start would refuse or warn of, and writes nothing.
/// `docs/operating/migration.md` runs it on the data directory of a real etcd.
class SwapCheckCommandTest {
  private static final String TLS =
      " --listen-client-urls=https://127.0.0.1:1 --advertise-client-urls=https://127.0.0.1:1";

  @TempDir Path folder;

  @Test
  void oldFlagsAreWarnings() throws IOException {
    String flags = " --data-dir DIR/data --enable-v2 -experimental-initial-corrupt-check";
    assertReport(
        0,
        flags,
        "WARN flag has no effect (flag: --enable-v2, reason: there is no v2 API)",
        "use: --feature-gates=InitialCorruptCheck=BOOL",
        "holds no data, so the member would start empty",
        "etcd-j would start\n");
    assertReport(2, " --strict --" + flags, "would start, with warnings");
  }

  @Test
  void whatAStartRefusesFails() throws IOException {
    assertReport(1, " --timeout=1s", "FAIL flag provided but not defined: -timeout");
    assertReport(1, " --proxy=on", "FAIL --proxy asks for the v2 proxy");
    assertReport(
        1,
        " --data-dir=DIR/data --name=a --initial-cluster=b=http://localhost:1 --auth-token=x"
            + " --log-outputs=DIR/absent/log"
            + TLS,
        "FAIL auth: invalid auth options",
        "FAIL TLS key/cert (--cert-file, --key-file) must be provided",
        "absent/log: no such file or directory",
        "FAIL couldn't find local name \"a\"");
  }

  @Test
  void neitherACertificateNorALogIsCreated() throws IOException {
    assertReport(0, " --data-dir=DIR/data --auto-tls --log-outputs=DIR/log" + TLS);
  }

  @Test
  void certificatesAreLoadedAndVerified() throws Exception {
    TestAuthority ca = new TestAuthority("ca");
    ca.write(folder.resolve("ca.crt"));
    ca.issue("a", "127.0.0.1").write(folder.resolve("a.crt"), folder.resolve("a.key"));
    ca.issue("b", "127.0.0.2").write(folder.resolve("b.crt"), folder.resolve("b.key"));
    String flags = TLS + " --data-dir=DIR/data --cert-file=DIR/%s.crt --key-file=DIR/%s.key";
    for (String trust : List.of("", " --trusted-ca-file=DIR/ca.crt")) {
      String good = assertReport(0, trust + flags.formatted("a", "a"));
      assertEquals(1, good.lines().filter(line -> line.startsWith("WARN")).count(), good);
      assertReport(0, trust + flags.formatted("b", "b"), "WARN clients may refuse", "127.0.0.2");
    }
    assertReport(1, flags.formatted("a", "b"), "FAIL", "does not match");
  }

  @Test
  void whatStopsAStartFails() throws IOException {
    Files.writeString(folder.resolve("bad.key"), "not a key\n");
    Files.writeString(folder.resolve("good.key"), "ab".repeat(32) + "\n");
    String backup = " --data-dir=DIR/data --backup-url=file://DIR/b --backup-encryption-key-file=";
    assertReport(0, backup + "DIR/good.key");
    assertReport(1, backup + "DIR/bad.key", "FAIL", "bad.key");
    assertReport(1, backup + "DIR/missing.key", "FAIL", "missing.key");
    assertReport(1, " --data-dir=DIR/data --log-outputs=DIR", "FAIL open sink");
    String tracing = " --data-dir=DIR/data --enable-distributed-tracing";
    assertReport(0, tracing + " --distributed-tracing-address=127.0.0.1:1");
    assertReport(1, tracing + " --distributed-tracing-address=[", "FAIL Invalid endpoint");
    assertReport(
        1,
        " --data-dir=DIR/data --listen-peer-urls=http://192.0.2.1:2380",
        "FAIL listen tcp 192.0.2.1:2380: bind:");
  }

  @Test
  void aSpaceAtTheEndOfAPasswordIsNamed() throws IOException {
    Files.writeString(folder.resolve("root.txt"), "secret \n");
    Files.writeString(folder.resolve("auth.yaml"), "users: {root: {password-file: root.txt}}");
    assertReport(
        0,
        " --data-dir=DIR/data --auth-file=DIR/auth.yaml",
        "ends with white space (user-name: root)");
  }

  @Test
  void theQuotaFileIsValidated() throws IOException {
    String flags = " --data-dir=DIR/data --prefix-quota-file=DIR/quotas.yaml";
    String yaml = "quotas: [{prefix: /a/, mode: enforce, live-bytes: %s}]";
    Files.writeString(folder.resolve("quotas.yaml"), yaml.formatted("1GiB"));
    assertReport(0, flags);
    Files.writeString(folder.resolve("quotas.yaml"), yaml.formatted("1GiG"));
    assertReport(1, flags, "FAIL --prefix-quota-file", "\"1GiG\" for live-bytes of prefix \"/a/\"");
  }

  @Test
  void ignoredKeysAreNamed() throws IOException {
    String yaml = "data-dir: %s/data\nsnapshot-cuont: 1\npeer-transport-security: {ca: x}\n";
    Files.writeString(folder.resolve("etcd.yml"), yaml.formatted(folder));
    assertReport(
        0,
        " --config-file DIR/etcd.yml",
        "WARN the key \"snapshot-cuont\" is unknown and ignored; did you mean \"snapshot-count\"?",
        "WARN the key \"peer-transport-security.ca\"");
  }

  private String assertReport(int status, String flags, String... parts) throws IOException {
    List<Path> before = files();
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, UTF_8);
    List<String> line = List.of(("check" + flags).replace("DIR", folder.toString()).split(" "));
    int exit = new Etcdutl(out, out).run(line);
    String report = printed.toString(UTF_8);
    assertEquals(status, exit, report);
    for (String part : parts) {
      assertTrue(report.contains(part), () -> part + " is not in:\n" + report);
    }
    assertEquals(before, files());
    return report;
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      return all.sorted().toList();
    }
  }
}
