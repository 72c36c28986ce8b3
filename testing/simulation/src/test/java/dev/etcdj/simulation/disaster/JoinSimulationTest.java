package dev.etcdj.simulation.disaster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: with `--auto-join` there are never two clusters, no member votes under the ID of a
/// lost volume, no restart removes a member, no acknowledged write is lost, and the cluster reaches
/// the wanted size once the faults end.
///
/// Method: [ScalingScenario]. `-DjoinSeeds=` and `-DjoinFrom=` say how many seeds run and from
/// where.
class JoinSimulationTest {
  private static final long SEEDS_FOR_VARIETY = 50;
  private static final List<String> KINDS =
      List.of(
          "clusters formed",
          "faults while joining",
          "lost volumes",
          "old volumes",
          "partitions",
          "quorums recovered",
          "shrinks to 1",
          "shrinks to 3",
          "stores deleted",
          "writes");

  @Test
  void invariantsHold() {
    SeedRuns runs = runs();
    long seeds = runs.runChosen(3);
    assertTrue(runs.failures.isEmpty(), () -> runs.failures.getFirst().report());
    if (seeds >= SEEDS_FOR_VARIETY) {
      assertEquals(KINDS, KINDS.stream().filter(runs.counts::containsKey).toList());
    }
  }

  private static SeedRuns runs() {
    return new SeedRuns("join", world -> new ScalingScenario(world).run());
  }

  /// For `MutantTest`.
  static String[] firstFailure(long from, long count) {
    return runs().firstFailure(from, count);
  }
}
