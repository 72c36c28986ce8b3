package dev.etcdj.server.cluster.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.membership.FixedMembership;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.statemachine.state.LeaseStore;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/// Guarantee: short leases get checkpoints only while every member, also a learner, is known to
/// reset them at a renewal (LEASE-54, LEASE-80).
class CheckpointSupportTest {
  private static final BiConsumer<byte[], PeerCalls.Answer> DOWN =
      (_, answer) -> answer.done(0, new byte[0]);
  private static final BiConsumer<byte[], PeerCalls.Answer> ETCD =
      (_, answer) -> answer.done(404, new byte[0]);

  private long nanos;
  private int queries;
  private BiConsumer<byte[], PeerCalls.Answer> learner = DOWN;
  private final Timers timers = new Timers(() -> nanos, () -> {});
  private final LeaseStore leases = new LeaseStore(2);
  private final CheckpointSupport support = member(1, true);

  private CheckpointSupport member(long id, boolean enabled) {
    List<Member> members =
        List.of(
            new Member(1, "m1", List.of("m1"), List.of(), false),
            new Member(2, "m2", List.of("m2"), List.of(), true));
    return new CheckpointSupport(
        enabled,
        leases,
        new FixedMembership(id, 7, members, Set.of()),
        (_, _, body, _, answer) -> {
          queries++;
          learner.accept(body, answer);
        });
  }

  private boolean isUnanimousWith(BiConsumer<byte[], PeerCalls.Answer> other) {
    learner = other;
    nanos += CheckpointSupport.PERIOD_NANOS;
    timers.doWork();
    return support.isUnanimous();
  }

  @Test
  void theLastResponseStands() {
    leases.grant(1, 60, new MemoryBackend(BackendOptions.of(() -> 0, () -> {})).begin());
    support.start(timers);
    assertFalse(isUnanimousWith(DOWN));
    assertTrue(isUnanimousWith(member(2, true)::serve));
    assertTrue(isUnanimousWith(DOWN));
    assertFalse(isUnanimousWith(ETCD));
    assertFalse(isUnanimousWith(DOWN));
    assertFalse(isUnanimousWith(member(2, false)::serve));
  }

  @Test
  void withoutLeasesAMemberIsAskedOnce() {
    learner = member(2, true)::serve;
    support.start(timers);
    assertTrue(isUnanimousWith(learner));
    assertEquals(1, queries);
  }
}
