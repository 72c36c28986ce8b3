package dev.etcdj.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.Durations;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Flags, environment and their refusals; texts and exit codes as etcd 3.7.1 prints them.
class ConfigLoaderTest {
  private static ServerConfig load(Map<String, String> environment, String... arguments)
      throws ConfigException {
    return switch (new ConfigLoader(environment, "v").load(arguments)) {
      case ConfigLoader.Request.Run(ServerConfig config) -> config;
      case ConfigLoader.Request.Print print -> throw new AssertionError(print.text());
    };
  }

  @Test
  void defaultsAreEtcds() throws Exception {
    ServerConfig config = load(Map.of());
    assertEquals("default", config.identity().name());
    assertEquals(Path.of("default.etcd"), config.storage().dataDir());
    assertEquals(List.of(URI.create("http://localhost:2379")), config.clients().urls());
    assertEquals(
        Map.of("default", List.of(URI.create("http://localhost:2380"))),
        config.cluster().initialMembers());
    assertEquals(10_000, config.storage().snapshotCount());
    assertEquals(10, config.timing().electionTicks());
    assertEquals(7_000_000_000L, config.timing().requestTimeoutNanos());
  }

  /// The defaults stand twice: as text in the table of flags, as values in the builder.
  @Test
  void flagsAndBuilderHaveTheSameDefaults() throws Exception {
    ServerConfig.Builder settings = ServerConfig.builder();
    for (Flags.Section section : Flags.SECTIONS) {
      for (Setting<?> flag : section.flags()) {
        if (!flag.byDefault().isEmpty()) {
          flag.given(flag.byDefault()).giveTo(settings);
        }
      }
    }
    assertEquals(ServerConfig.builder().build(), settings.build());
    assertEquals(ServerConfig.builder().build(), load(Map.of()));
  }

  @Test
  void environmentStandsInForFlags() throws Exception {
    ServerConfig config =
        load(Map.of("ETCD_NAME", "m1", "ETCD_SNAPSHOT_COUNT", "7", "ETCD_UNKNOWN", "x"));
    assertEquals("m1", config.identity().name());
    assertEquals(7, config.storage().snapshotCount());
  }

  @Test
  void oneDashIsAsGoodAsTwo() throws Exception {
    assertEquals("m1", load(Map.of(), "-name", "m1", "-pre-vote=false").identity().name());
  }

  @Test
  void aMemberMayHaveSeveralUrls() throws Exception {
    ServerConfig config =
        load(Map.of(), "--initial-cluster", "a=http://h:1,b=http://h:2,a=http://h:3");
    assertEquals(
        List.of(URI.create("http://h:1"), URI.create("http://h:3")),
        config.cluster().initialMembers().get("a"));
  }

  @Test
  void aFlagAndItsVariableAtOnceAreRefused() {
    ConfigException refused =
        assertThrows(ConfigException.class, () -> load(Map.of("ETCD_NAME", "x"), "--name", "y"));
    assertEquals(ConfigException.Kind.SHADOWED, refused.kind());
    assertEquals("ETCD_NAME", refused.getMessage());
    assertEquals(1, refused.exitCode());
  }

  @ParameterizedTest
  @CsvSource({"1m30s,90000000000", "100ms,100000000", "1.5h,5400000000000", "0,0", "2us,2000"})
  void durations(String text, long nanos) {
    assertEquals(nanos, Durations.parse(text));
  }

  @ParameterizedTest
  @CsvSource({"10", "1x", "''", "1s2", "s", "7d"})
  void noDurations(String text) {
    assertThrows(IllegalArgumentException.class, () -> Durations.parse(text));
  }

  @ParameterizedTest
  @CsvSource({
    "536870912, 536870912",
    "512m, 536870912",
    "512Mi, 536870912",
    "1G, 1073741824",
    "1GB, 1000000000",
    "1.5GiB, 1610612736",
    "1.5 gb, 1500000000",
    "1TiB, 1099511627776"
  })
  void sizes(String text, long bytes) throws Exception {
    assertEquals(bytes, load(Map.of(), "--memory-limit", text).limits().memoryBytes());
  }

  @Test
  void ourOwnDurationsHaveDays() throws Exception {
    ServerConfig config = load(Map.of(), "--backup-url=file:///b", "--backup-retention=1d12h");
    assertEquals(36 * 3_600_000_000_000L, config.backup().retentionNanos());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--memory-limit=1.5 | expected a size such as 512MiB, 1.5GiB or 2GB",
        "--memory-limit=1,5GB | expected a size such as 512MiB, 1.5GiB or 2GB",
        "--memory-limit=17179869185G | expected a size such as 512MiB, 1.5GiB or 2GB",
        "--backup-retention=7 | expected a duration such as 250ms, 1h30m or 7d",
        "--v2-deprecation=gone,soon | for flag -v2-deprecation: invalid value \"soon\""
      })
  void aBadValueIsExplained(String flag, String end) {
    String message = assertThrows(ConfigException.class, () -> load(Map.of(), flag)).getMessage();
    assertTrue(message.endsWith(end), message);
  }

  @ParameterizedTest
  @CsvSource({
    "start --endpoints=a:1 --insecure-discovery",
    "--endpoints a:1 start --insecure-discovery",
    "--endpoints=a:1 --insecure-discovery start"
  })
  void theTcpGatewaysFlagsMayStandBeforeItsSubcommand(String line) throws Exception {
    GatewayFlags flags = GatewayFlags.parse(GatewayFlags.withoutStart(List.of(line.split(" "))));
    assertEquals(List.of("a:1"), flags.endpoints());
    assertTrue(flags.insecureDiscovery());
    assertThrows(
        ConfigException.class,
        () -> GatewayFlags.withoutStart(List.of(line.replace("start", "stop").split(" "))));
  }

  /// Nobody else could reach it at localhost.
  @Test
  void whoListensEverywhereAdvertisesAnAddress() throws Exception {
    ServerConfig config = load(Map.of(), "--listen-peer-urls=http://0.0.0.0:2381");
    URI advertised = config.identity().peerUrls().getFirst();
    assertEquals(2381, advertised.getPort());
    assertNotEquals("0.0.0.0", advertised.getHost());
    assertEquals(List.of(advertised), config.cluster().initialMembers().get("default"));
  }

  /// Containers have such names, and `java.net.URI` finds no host in them.
  @Test
  void hostsMayHaveAnUnderscore() throws Exception {
    ServerConfig config = load(Map.of(), "--initial-cluster=a_1=http://etcd_1:2380");
    URI url = config.cluster().initialMembers().get("a_1").getFirst();
    assertEquals("etcd_1", Urls.host(url));
    assertEquals(2380, Urls.port(url, 0));
  }

  /// LIM-44: less than 5 s would end streams between two of their heartbeats.
  @Test
  void peersHaveFiveSecondsAtLeast() throws Exception {
    ServerConfig config = load(Map.of("ETCD_RAFT_READ_TIMEOUT", "1s"), "--raft-write-timeout=8s");
    assertEquals(5_000_000_000L, config.timing().peerReadNanos());
    assertEquals(8_000_000_000L, config.timing().peerWriteNanos());
  }

  @Test
  void manifestsOfOlderReleasesStart() throws Exception {
    ServerConfig config =
        load(
            Map.of(),
            "--experimental-initial-corrupt-check=true",
            "--experimental-watch-progress-notify-interval=5s");
    assertTrue(config.features().enabled().contains(Feature.INITIAL_CORRUPT_CHECK));
    assertEquals(5_000_000_000L, config.timing().watchProgressNotifyNanos());
  }

  @Test
  void theFileAloneCounts(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("etcd.yml");
    Files.writeString(
        file,
        """
        name: m1
        listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
        watch-progress-notify-interval: 5000000000
        log-outputs: [stdout, stderr]
        client-transport-security:
          cert-file: server.crt
          key-file: server.key
          client-cert-auth: true
        peer-transport-security:
          allowed-cn: [a, b]
        """);
    ServerConfig config =
        load(Map.of("ETCD_SNAPSHOT_COUNT", "7"), "--config-file=" + file, "--name=m2");
    assertEquals("m1", config.identity().name());
    assertEquals(10_000, config.storage().snapshotCount());
    assertEquals(2, config.clients().urls().size());
    assertEquals(5_000_000_000L, config.timing().watchProgressNotifyNanos());
    assertEquals(List.of("stdout", "stderr"), config.logs().outputs());
    assertEquals(Path.of("server.key"), config.clients().tls().key());
    assertTrue(config.clients().tls().clientCertAuth());
    assertEquals(List.of("a", "b"), config.peers().tls().allowedNames());
  }

  @Test
  void gatesAddUp() throws Exception {
    ServerConfig config =
        load(
            Map.of(),
            "--feature-gates=AllAlpha=true",
            "--feature-gates=PriorityRequest=false,TxnModeWriteWithSharedBuffer=false");
    assertTrue(config.features().enabled().contains(Feature.LEASE_CHECKPOINT));
    assertFalse(config.features().enabled().contains(Feature.PRIORITY_REQUEST));
    assertFalse(config.features().enabled().contains(Feature.TXN_MODE_WRITE_WITH_SHARED_BUFFER));
  }
}
