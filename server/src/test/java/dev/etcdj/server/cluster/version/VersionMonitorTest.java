package dev.etcdj.server.cluster.version;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantees how the cluster version moves (RAFT-161, RAFT-165) and which versions are read
/// (CLUS-141).
class VersionMonitorTest {
  @ParameterizedTest
  @CsvSource(
      nullValues = "-",
      value = {
        // decided, lowest of the members, target of a downgrade, next
        "-,   -,   -,   3.0",
        "-,   3.7, -,   3.7",
        "3.0, -,   -,   -",
        "3.0, 3.7, -,   3.7",
        "3.7, 3.6, -,   -",
        "3.7, 3.7, 3.6, 3.6",
        "3.7, -,   3.6, -",
        "3.6, 3.7, 3.6, -",
        "3.6, 3.6, 3.6, -",
        "3.7, 3.8, 3.6, -",
        "3.7, 3.7, 3.5, -",
      })
  void theClusterVersionMoves(String decided, String lowest, String target, String next) {
    assertEquals(
        number(next), VersionMonitor.next(number(decided), number(lowest), number(target)));
  }

  private static ReleaseNumber number(String text) {
    return text == null ? null : ReleaseNumber.parse(text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.6", "3.6.5", "3.6.0-rc.1", "3.6.0+build"})
  void majorAndMinorCount(String text) {
    assertEquals("3.6.0", Objects.requireNonNull(ReleaseNumber.parse(text)).clusterVersion());
  }

  @Test
  void othersAreNone() {
    for (String text : new String[] {"", "3", "v3.6", "3.6.", "3.6-rc", "foo", "3.6.1.2", "-3.6"}) {
      assertNull(ReleaseNumber.parse(text), text);
    }
  }
}
