package dev.etcdj.client.internal;

import static dev.etcdj.client.internal.ClusterChoice.GONE_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.client.internal.ClusterChoice.Address;
import dev.etcdj.client.internal.ClusterChoice.State;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Guarantee: the client stays with its cluster through a short outage, and leaves one that is
/// gone. Method: scripts with virtual time.
class ClusterChoiceTest {
  private static final Address OWN = new Address(State.KNOWN, 1);
  private static final Address OWN_DOWN = new Address(State.UNKNOWN, 1);
  private static final Address OTHER = new Address(State.KNOWN, 2);

  private final ClusterChoice choice = new ClusterChoice(new AtomicLong(1));

  private long chosenAt(long now, Address... addresses) {
    choice.update(List.of(addresses), now);
    return choice.clusterId();
  }

  @Test
  void anUnreachableClusterIsLeftOnlyAfterAnUnbrokenWait() {
    assertEquals(1, chosenAt(0, OWN_DOWN, OTHER));
    assertEquals(1, chosenAt(GONE_NANOS - 1, OWN, OTHER));
    assertEquals(1, chosenAt(GONE_NANOS, OWN_DOWN, OTHER));
    assertEquals(2, chosenAt(2 * GONE_NANOS, OWN_DOWN, OTHER));
    assertEquals(
        2, chosenAt(9 * GONE_NANOS, OWN, OTHER), "the old cluster's return changes nothing");
  }

  @Test
  void aClusterThatHasTakenAllAddressesIsFollowedAtOnce() {
    assertEquals(1, chosenAt(0, new Address(State.UNKNOWN, 0), OTHER));
    assertEquals(2, chosenAt(0, OTHER, OTHER));
  }

  @Test
  void aClusterIsLeftIfItRefusesAllCallsForLong() {
    long step = GONE_NANOS / 2;
    choice.refused(0);
    choice.refused(3 * step);
    assertEquals(1, chosenAt(3 * step, OWN, OTHER), "two separate elections");
    choice.refused(4 * step);
    choice.served();
    choice.refused(5 * step);
    choice.refused(6 * step);
    assertEquals(1, chosenAt(6 * step, OWN, OTHER), "one member is cut off");
    choice.refused(7 * step);
    assertEquals(2, chosenAt(7 * step, OWN, OTHER));
  }

  @Test
  void aMemberOfAnUnknownClusterIsTheLastResort() {
    Address learner = new Address(State.PROBE_FAILED, 0);
    assertTrue(choice.allows(learner, List.of(learner, OWN_DOWN)));
    assertFalse(choice.allows(learner, List.of(learner, OWN)));
    assertFalse(choice.allows(learner, List.of(learner, OTHER)));
  }
}
