package dev.etcdj.simulation.disaster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: auto-join and the continuous backup keep each [Rule] when the object store, clocks,
/// volumes and the operator fail together.
///
/// Method: [DisasterScenario]. `-DdisasterSeeds=` and `-DdisasterFrom=` say how many seeds run and
/// from where, `-DmostFailures=` after how many failures the run ends, and `-DprintEvents=true`
/// prints what happens.
class DisasterSimulationTest {
  private static final long SEEDS_FOR_VARIETY = 300;
  private static final List<String> KINDS = List.of("writes");

  @Test
  void rulesHold() {
    SeedRuns runs = runs();
    long seeds = runs.runChosen(3);
    assertTrue(runs.failures.isEmpty(), () -> runs.failures.getFirst().report());
    if (seeds >= SEEDS_FOR_VARIETY) {
      assertEquals(
          List.of(), KINDS.stream().filter(kind -> !runs.counts.containsKey(kind)).toList());
    }
  }

  @Test
  void aSeedRepeats() {
    assertEquals(runs().run(1, 1, 1).hash, runs().run(1, 1, 1).hash);
  }

  private static SeedRuns runs() {
    return new SeedRuns("disaster", world -> new DisasterScenario(world).run());
  }

  /// For `MutantTest`.
  static String[] firstFailure(long from, long count) {
    return runs().run(from, count, 1).firstFailure();
  }
}
