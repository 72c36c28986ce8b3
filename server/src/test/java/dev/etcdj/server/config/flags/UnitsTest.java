package dev.etcdj.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.LogConfig;
import dev.etcdj.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: every time and size takes a unit, as a flag, in the file and as a variable. A bare
/// number means what it means to etcd, and an error shows a good value.
class UnitsTest {
  private enum Source {
    FLAG,
    FILE,
    VARIABLE
  }

  @TempDir Path folder;

  private static ServerConfig load(Map<String, String> variables, String... flags)
      throws ConfigException {
    return ((ConfigLoader.Request.Run) new ConfigLoader(variables, "").load(flags)).config();
  }

  private ServerConfig load(Source source, String name, String value) throws Exception {
    return switch (source) {
      case FLAG -> load(Map.of(), "--" + name + "=" + value);
      case FILE ->
          load(
              Map.of(),
              "--config-file=" + Files.writeString(folder.resolve("a.yml"), name + ": " + value));
      case VARIABLE -> load(Map.of(Flags.named(name).orElseThrow().variable(), value));
    };
  }

  @ParameterizedTest
  @CsvSource({
    "heartbeat-interval, 50, 50ms",
    "election-timeout, 1500, 1.5s",
    "quota-backend-bytes, 8589934592, 8GiB",
    "quota-backend-bytes, 0x1b, 27B",
    "max-request-bytes, 10000000, 10MB",
    "auth-token-ttl, 600, 10m",
    "self-signed-cert-validity, 2, 2y",
    "self-signed-cert-validity, 2, 17520h",
    "bootstrap-defrag-threshold-megabytes, 4096, 4Gi",
    "auto-compaction-retention, 1, 1h"
  })
  void aUnitMeansTheSameAsTheNumber(String name, String number, String withUnit) throws Exception {
    for (Source source : Source.values()) {
      ServerConfig config = load(source, name, withUnit);
      assertEquals(load(source, name, number), config);
      assertNotEquals(load(source, name, Flags.named(name).orElseThrow().byDefault()), config);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "heartbeat-interval, 1500us, 100ms",
    "heartbeat-interval, -1s, 100ms",
    "election-timeout, 1000h, 1.5s",
    "election-timeout, 1MB, 1.5s",
    "quota-backend-bytes, 8 gigs, 8GiB",
    "max-request-bytes, 4GiB, 1.5MiB",
    "auth-token-ttl, 500ms, 5m",
    "self-signed-cert-validity, 90d, 365d",
    "bootstrap-defrag-threshold-megabytes, 1.5, 100MiB",
    "grpc-keepalive-timeout, soon, 500ms",
    "auto-compaction-retention, 1 hour, 1h30m"
  })
  void anErrorShowsAGoodValue(String name, String bad, String good) {
    for (Source source : Source.values()) {
      String error =
          assertThrows(ConfigException.class, () -> load(source, name, bad)).getMessage();
      assertTrue(error.contains(bad) && error.contains(good), error);
    }
  }

  @Test
  void noTimeOrSizeTakesOnlyANumber() {
    assertEquals(
        List.of(),
        Flags.listed().stream()
            .filter(flag -> flag.type().name().equals("number"))
            .map(Setting::name)
            .filter(name -> name.matches(".*(bytes|size|time|timeout|interval|ttl|validity)"))
            .toList());
  }

  @Test
  void aLogRotationTakesUnits() throws Exception {
    ServerConfig config =
        load(
            Map.of(),
            "--enable-log-rotation",
            "--log-outputs=" + folder.resolve("log"),
            "--log-rotation-config-json={\"maxsize\": \"1GiB\", \"maxage\": \"36h\"}");
    assertEquals(new LogConfig.Rotation(1024, 2, 0, false, false), config.logs().rotation());
  }
}
