package dev.etcdj.simulation.autojoin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.etcdj.simulation.check.Broken;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Guarantee: with `--auto-join` there are never two clusters, no member votes under the ID of a
/// lost volume, no restart removes a member, no acknowledged write is lost, and the cluster reaches
/// the wanted size once the faults end.
///
/// Method: [JoinWorld]. `-DjoinSeeds=` and `-DjoinFrom=` say how many seeds run and from where.
class JoinSimulationTest {
  private static final long SEEDS_FOR_VARIETY = 50;

  @Test
  void invariantsHold() {
    long seeds = Long.getLong("joinSeeds", 5);
    Map<String, Long> counts = new TreeMap<>();
    String[] failure = firstFailure(Long.getLong("joinFrom", 1), seeds, counts);
    System.out.println(seeds + " seeds of auto-join: " + counts);
    assertNull(failure, () -> failure[2]);
    if (seeds >= SEEDS_FOR_VARIETY) {
      assertEquals(
          Set.of(
              "clusters formed",
              "faults while joining",
              "lost quorums",
              "lost volumes",
              "old volumes",
              "partitions",
              "shrinks to 1",
              "shrinks to 3",
              "writes"),
          counts.keySet());
    }
  }

  /// For `MutantTest`: the first seed that fails, its check and its report; or null.
  static String[] firstFailure(long from, long count) {
    return firstFailure(from, count, new TreeMap<>());
  }

  private static String[] firstFailure(long from, long count, Map<String, Long> counts) {
    for (long seed = from; seed < from + count; seed++) {
      JoinWorld world = new JoinWorld(seed, counts);
      try {
        world.run();
      } catch (RuntimeException | Error thrown) {
        String check = thrown instanceof Broken b ? b.check() : "the product's own invariants";
        StringWriter report = new StringWriter();
        report.write("replay with -DjoinSeeds=1 -DjoinFrom=%d%n%s%n".formatted(seed, world));
        thrown.printStackTrace(new PrintWriter(report));
        return new String[] {Long.toString(seed), check, report.toString()};
      }
    }
    return null;
  }
}
