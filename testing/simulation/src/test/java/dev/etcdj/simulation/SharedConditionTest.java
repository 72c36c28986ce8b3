package dev.etcdj.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.simulation.Simulation.Outcome;
import dev.etcdj.simulation.world.SharedCondition;
import dev.etcdj.simulation.world.SharedCondition.Kind;
import dev.etcdj.simulation.world.World;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Guarantee: when all members have the same trouble with their disks or memory, steadily or on and
/// off, elections stop and a lease that nobody renews ends within twice its TTL.
///
/// Method: the world and the checks of [SimulationTest], with one [SharedCondition] for 45 seconds
/// in place of its faults. `-Dseed=` replays one seed, `-DsharedSeeds=` and `-Dfrom=` say how many
/// and from where. By default each kind runs once.
class SharedConditionTest {
  /// A run of these in which no put was refused has not reached the limit.
  private static final Set<Kind> REFUSING =
      EnumSet.of(Kind.FULL_STORE, Kind.FULL_QUOTA, Kind.FULL_INDEX);

  static LongStream seeds() {
    Long only = Long.getLong("seed");
    long from = Long.getLong("from", 0);
    return only != null
        ? LongStream.of(only)
        : LongStream.range(from, from + Long.getLong("sharedSeeds", Kind.values().length));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void theClusterStaysLive(long seed) {
    World world = World.withSharedCondition(seed);
    Outcome outcome = Simulation.run(seed, world);
    SharedCondition condition = world.scenario().shared();
    assertFalse(outcome.failed(), outcome::report);
    boolean refuses =
        REFUSING.contains(condition.kind())
            || (condition.kind() == Kind.FULL_WAL
                && condition.rhythm() == SharedCondition.Rhythm.STEADY);
    assertTrue(!refuses || outcome.stats().refused > 0, "no put was refused");
    assertTrue(condition.kind() != Kind.TRANSFERS || outcome.stats().transfers > 0, "no transfer");
  }

  /// For a caller in another class loader.
  ///
  /// @return seed, check and report of the lowest seed that fails; null when none does
  static String[] firstFailure(long from, long count) {
    for (long seed = from; seed < from + count; seed++) {
      Outcome outcome = Simulation.run(seed, World.withSharedCondition(seed));
      if (outcome.failed()) {
        return new String[] {Long.toString(seed), outcome.check(), outcome.report()};
      }
    }
    return null;
  }
}
