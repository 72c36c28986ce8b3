package dev.etcdj.server.config.flags;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.config.ServerConfig;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a configuration file that etcd reads is read with the same values. The expected
/// values are those of etcd 3.7.1 and of its YAML library, sigs.k8s.io/yaml 1.6.
class ConfigFileTest {
  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name: m1\n---\nname: m2\n",
        "---\nname: m1\n---\n",
        "name:\tm1\n",
        "\u00a0\u00a0name:\u00a0m1\n",
        "name: m1\t# after a tab\n",
        "{\n\t\"name\":\t\"m1\",\n\t\"cipher-suites\": [\n\t\t\"a\"\n\t]\n}",
        "name: !host m1\n",
        "name: m0\r\nname: m1\r\n",
        "name: m1\nNAME: m2\n",
        "base: &base {name: m1}\nname: m0\n<<: *base\n",
        "<<: [{name: m1}, {name: m2}]\n"
      })
  void syntax(String text) throws Exception {
    assertEquals("m1", load(text).identity().name());
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '`',
      value = {
        "2026-01-01, 2026-01-01",
        "12:30, 12:30",
        "=, =",
        "1.2.3, 1.2.3",
        "007, 007",
        "1.10, 1.10",
        "no, no",
        "!!str 12, 12"
      })
  void strings(String written, String read) throws Exception {
    assertEquals(read, load("name: " + written).identity().name());
  }

  @ParameterizedTest
  @CsvSource({"0o17, 15", "017, 15", "08, 8", "0X1f, 31", "1_000, 1000", "1e3, 1000", "+5, 5"})
  void numbers(String written, long read) throws Exception {
    assertEquals(read, load("snapshot-count: " + written).storage().snapshotCount());
  }

  @ParameterizedTest
  @CsvSource({"y, true", "N, false", "On, true", "no, false"})
  void booleans(String written, boolean read) throws Exception {
    assertEquals(read, load("pre-vote: " + written).timing().preVote());
  }

  @Test
  void everyFlagTakesItsNameAndItsText() throws Exception {
    Map<String, String> samples =
        Map.of("duration", "1h30m", "size", "1.5GiB", "number", "7", "list", "a,b", "text", "007");
    for (Setting<?> flag : Flags.listed()) {
      String text = samples.getOrDefault(flag.type().name(), flag.byDefault());
      if (flag.key().isEmpty() || text.isEmpty()) {
        continue;
      }
      for (String written : text.equals("*") ? List.of("'*'") : List.of(text, "'" + text + "'")) {
        Path file = Files.writeString(folder.resolve("one.yml"), flag.name() + ": " + written);
        ConfigFile read = ConfigFile.read(file);
        assertEquals(List.of(), read.warnings(), flag.name());
        assertEquals(flag.name(), read.given().getLast().flag().name());
        assertEquals(flag.given(text).value(), read.given().getLast().value(), flag.name());
      }
    }
  }

  @Test
  void etcdsKeyWinsOverTheFlagsName() throws Exception {
    ServerConfig config = load("client-transport-security: {cert-file: a}\ncert-file: b");
    assertEquals(Path.of("a"), config.clients().tls().certificate());
  }

  @Test
  void aNumberIsNanoseconds() throws Exception {
    assertEquals(load("leader-fsync-limit: 2s"), load("leader-fsync-limit: 2000000000"));
  }

  /// etcd's sample file has this line.
  @Test
  void theDiscoveryFallbackIsIgnored() throws Exception {
    assertEquals(load(""), load("discovery-fallback: 'proxy'"));
  }

  /// etcd refuses this name.
  @Test
  void aNameMayBeALetterThatIsAlsoABoolean() throws Exception {
    assertEquals("y", load("name: y").identity().name());
  }

  @Test
  void everyEncodingWithAByteOrderMark() throws Exception {
    for (Charset charset : List.of(UTF_8, UTF_16LE, UTF_16BE)) {
      assertEquals("mé", load("\ufeffname: mé\r\n".getBytes(charset)).identity().name());
    }
    byte[] latin = "name: mé\n".getBytes(ISO_8859_1);
    String refusal = assertThrows(ConfigException.class, () -> load(latin)).getMessage();
    assertTrue(refusal.contains("is not valid UTF-8"), refusal);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "listen-peer-urls: ''",
        "listen-client-urls: ''",
        "advertise-client-urls: ''",
        "initial-advertise-peer-urls: ''",
        "initial-cluster-state: ''",
        "auto-compaction-retention: ''",
        "log-outputs: []",
        "self-signed-cert-validity: 0",
        "snapshot-catchup-entries: 0",
        "compaction-batch-limit: 0",
        "compaction-sleep-interval: 0",
        "warning-unary-request-duration: 0",
        "max-concurrent-streams: 0"
      })
  void anEmptyValueIsTheDefault(String text) throws Exception {
    assertEquals(load(""), load(text));
  }

  @Test
  void anElementOfAListKeepsItsComma() throws Exception {
    ServerConfig config = load("peer-transport-security: {allowed-cn: ['Doe, John']}");
    assertEquals(List.of("Doe, John"), config.peers().tls().allowedNames());
  }

  @Test
  void revocationListsHaveTheNamesOfEtcdsFields() throws Exception {
    ServerConfig config = load("ClientTLSInfo: {CRLFile: a.crl}\nPeerTLSInfo: {CRLFile: b.crl}");
    assertEquals(Path.of("a.crl"), config.clients().tls().revoked());
    assertEquals(Path.of("b.crl"), config.peers().tls().revoked());
  }

  @Test
  void keysOfLogRotationMayHaveCapitals() throws Exception {
    String text =
        """
        enable-log-rotation: true
        log-outputs: [etcd.log]
        log-rotation-config-json: '{"MaxSize": 5, "MaxBackups": 3, "maxage": null}'
        """;
    assertEquals(new LogConfig.Rotation(5, 0, 3, false, false), load(text).logs().rotation());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "name: [a] | cannot unmarshal array into name",
        "snapshot-count: 1:30 | for snapshot-count: expected a whole number such as 1000",
        "snapshot-count: 1.5 | for snapshot-count: expected a whole number such as 1000",
        "corrupt-check-time: 5 min | for corrupt-check-time: expected a duration such as 500ms",
        "backup-retention: 1 week | for backup-retention: expected a duration such as 250ms",
        "memory-limit: 1,5GB | for memory-limit: expected a size such as 512MiB",
        "backend-compression: gzip | for backend-compression: expected zstd or none",
        "a: &a [*a] | anchor 'a' value contains itself",
        "`peer-transport-security:\n\tauto-tls: true` | yaml: line 2:",
        "`name: 'm1'\t# after a tab` | yaml: line 1: found a tab; write spaces",
        "`{\n\t \"name\": \"m1\"}` | yaml: line 2: found a tab; write spaces",
        "name: \"it\\'s\" | yaml: line 1: found unknown escape character '",
        "data-dir: \"a\\0b\" | data-dir"
      })
  void refusalsNameTheCause(String text, String cause) {
    String refusal = assertThrows(ConfigException.class, () -> load(text)).getMessage();
    assertTrue(refusal.contains(cause), refusal);
  }

  private ServerConfig load(String text) throws ConfigException, IOException {
    return load(text.getBytes(UTF_8));
  }

  private ServerConfig load(byte[] contents) throws ConfigException, IOException {
    Path file = Files.write(folder.resolve("etcd.yml"), contents);
    var request = new ConfigLoader(Map.of(), "").load("--config-file=" + file);
    return ((ConfigLoader.Request.Run) request).config();
  }
}
