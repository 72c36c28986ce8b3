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
  private static final long SEEDS_FOR_VARIETY = 200;
  private static final List<String> KINDS =
      List.of(
          "backups that have more than the survivor",
          "breaks found by verify",
          "breaks not noticed yet",
          "claims by a copy",
          "clocks set ahead",
          "clocks set back",
          "commands that no log advised",
          "crashes",
          "drills",
          "drills beside an unreachable backup",
          "empty members beside a backup",
          "faulty uploads",
          "fences lifted",
          "founders beside a cluster that uploads",
          "healthy backups restored",
          "late answers",
          "losses of all volumes",
          "losses of writes",
          "lost objects",
          "lost quorums",
          "members fenced by a peer",
          "members fenced by the backup",
          "members restored host by host",
          "mistyped backup URLs",
          "mistyped sizes",
          "mistyped tokens",
          "mounts over a new member",
          "mounts under a waiting member",
          "objects cut off",
          "objects expired",
          "objects replaced by a slow upload",
          "old majorities",
          "old sites that are cut off",
          "old sites that lose power",
          "old sites that never stop",
          "old sites whose logs are followed",
          "old volumes",
          "operator claims a backup",
          "operator corrects a backup URL",
          "operator corrects a token",
          "operator corrects the size",
          "operator recovers a stopped member without auto-join",
          "operator repairs the network",
          "operator repairs the store",
          "operator replaces an old copy",
          "operator restores an older state",
          "operator restores the cluster",
          "operator restores the cluster without auto-join",
          "operator returns to old data",
          "operator returns to old data without auto-join",
          "operator runs recover-quorum",
          "operator runs set-aside",
          "operator sets a replaced member aside",
          "operator sets a whole site aside",
          "operator starts a member",
          "operator takes a new backup URL",
          "outages of the store",
          "partitions",
          "quorums recovered",
          "restarts",
          "restarts without the proof",
          "restores by revision",
          "restores by the founder",
          "restores by time",
          "restores of the newest state",
          "restores refused",
          "restores with the fewest flags",
          "returns to a replaced site",
          "rollbacks",
          "second clusters refused",
          "second take-overs",
          "sites replaced by auto-join",
          "stores deleted",
          "stores that refuse writes",
          "take-overs",
          "take-overs revoked halfway",
          "vanished stores",
          "writes");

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
    assertEquals(runs().run(1).hash(), runs().run(1).hash());
  }

  private static SeedRuns runs() {
    return new SeedRuns("disaster", world -> new DisasterScenario(world).run());
  }

  /// For `MutantTest`.
  static String[] firstFailure(long from, long count) {
    return runs().firstFailure(from, count);
  }
}
