package dev.etcdj.simulation.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.simulation.network.Requests.Effect;
import dev.etcdj.simulation.network.Requests.Kind;
import dev.etcdj.simulation.network.Requests.Observation;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: the peer network and its twin keep the contract that [Requests] checks, and whatever
/// the real network does to a request, the twin does too.
///
/// Method: the same seeded requests go through real transports behind `FaultyLink`s, and through
/// a [Link]. `-DpeerSeeds` sets the number of real runs, and `-Dseed` the first. A seed fixes the
/// requests and the faults of each connection, but not the timing of real threads.
class PeerNetworkContractTest {
  private static final int TWIN_SEEDS = 10;

  private static Set<Observation> runReal(long seed) throws Exception {
    Requests requests = new Requests(seed);
    try (PeerPair pair = new RealPair(seed, requests)) {
      return requests.run(pair);
    }
  }

  @Test
  @Timeout(600)
  void theTwinDoesEverythingThatTheRealNetworkDoes() throws Exception {
    Set<Observation> twin = new HashSet<>();
    for (long seed = 1; seed <= TWIN_SEEDS; seed++) {
      Requests requests = new Requests(seed);
      twin.addAll(requests.run(new SimulatedPair(seed, requests)));
    }
    Set<Observation> real = new HashSet<>();
    for (int run = 0; run < Integer.getInteger("peerSeeds", 1); run++) {
      real.addAll(runReal(Long.getLong("seed", 1) + run));
    }
    assertTrue(
        real.containsAll(
            Set.of(
                new Observation(Kind.PROPOSAL, Effect.LOST),
                new Observation(Kind.CALL, Effect.ARRIVED_BUT_FAILED),
                new Observation(Kind.REPEATABLE_CALL, Effect.REPEATED))),
        () -> "the relays caused too few faults: " + real);
    real.removeAll(twin);
    assertEquals(Set.of(), real, "only the real network does this");
  }

  /// Returns the seed, the check and the message of the first real run that fails, or null.
  static String[] firstFailure(long from, long count) throws Exception {
    for (long seed = from; seed < from + Math.min(count, TWIN_SEEDS); seed++) {
      try {
        runReal(seed);
      } catch (Requests.Violation violation) {
        return new String[] {Long.toString(seed), violation.rule(), violation.getMessage()};
      }
    }
    return null;
  }
}
