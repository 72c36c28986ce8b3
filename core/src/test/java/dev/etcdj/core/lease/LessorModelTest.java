package dev.etcdj.core.lease;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.raft.Role;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Guarantee: no lease ends early (LEASE-4), none ends late (LEASE-39, LEASE-75), and none that is
/// renewed is lost, across failovers, outages and transfers.
///
/// Method: three lessors share a log and a manual clock. The model keeps the earliest and the
/// latest end of each of 2,000 leases. Replay with `-Dseed=`; `-DleaseSeeds=` runs more seeds.
class LessorModelTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long ELECTION = SECOND;
  private static final long STEP = SECOND / 2;
  private static final int LEASES = 2_000;

  private final Random random = new Random(0);
  private final Map<Long, Expected> model = new LinkedHashMap<>();
  private final List<Node> nodes = List.of(new Node(1), new Node(2), new Node(3));
  private Node leader = nodes.getFirst();
  // The clock overflows during the run.
  private final long origin = Long.MAX_VALUE - 100 * SECOND;
  private long now;
  private long term;
  private long applied;
  private int expired;
  private boolean checkpoints;
  private List<Lease> proposed = List.of();
  private boolean timedOut;

  /// A lease and its holder. All times are nanoseconds.
  private static final class Expected {
    long ttl;
    long earliest;
    long latest;
    long period;
    long nextRenewal;
    int renewalsLeft;
    long silentSince;
  }

  private final class Node {
    final long id;
    final Backend backend = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));
    final LeaseStore leases = new LeaseStore(2);
    final Lessor lessor =
        new Lessor(leases, () -> applied, () -> origin + now, ELECTION, 300 * SECOND);

    Node(long id) {
      this.id = id;
      leases.listen(lessor);
    }

    void follow(long leaderId) {
      Role role = leaderId == id ? Role.LEADER : Role.FOLLOWER;
      lessor.leadershipChanged(new RaftView(id, leaderId, role, term, 0, 0));
    }

    void restart() {
      try (ReadView view = backend.read()) {
        leases.load(view);
      }
    }
  }

  static LongStream seeds() {
    Long seed = Long.getLong("seed");
    return seed != null ? LongStream.of(seed) : LongStream.range(0, Long.getLong("leaseSeeds", 2));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void everyLeaseEndsOnTime(long seed) {
    random.setSeed(seed);
    checkpoints = seed % 4 != 0;
    elect(leader, 0);
    for (int change = 0; change < 12; change++) {
      for (int steps = 1 + random.nextInt(80); steps > 0; steps--) {
        now += STEP;
        expire();
        grant();
        renew();
        checkpoint();
      }
      changeLeader();
    }
    assertTrue(expired > LEASES / 4, "expired: " + expired);
  }

  private void apply(BiConsumer<LeaseStore, WriteBatch> entry) {
    for (Node node : nodes) {
      WriteBatch batch = node.backend.begin();
      entry.accept(node.leases, batch);
      Meta.putConsistentIndex(batch, applied + 1);
      batch.publish();
      node.backend.doWork();
    }
    applied++;
  }

  private void grant() {
    Map<Long, Long> ttls = new LinkedHashMap<>();
    while (model.size() < LEASES) {
      long id = random.nextLong();
      Expected lease = new Expected();
      lease.ttl = (random.nextBoolean() ? 40 : 8 + random.nextInt(60)) * SECOND;
      lease.earliest = now + lease.ttl;
      lease.latest = lease.earliest;
      lease.period =
          random.nextBoolean()
              ? lease.ttl / (2 + random.nextInt(2))
              : random.nextLong(lease.ttl - STEP);
      lease.nextRenewal = now + lease.period;
      lease.renewalsLeft = random.nextInt(4);
      lease.silentSince = now;
      model.put(id, lease);
      ttls.put(id, lease.ttl / SECOND);
    }
    apply((leases, batch) -> ttls.forEach((id, ttl) -> leases.grant(id, ttl, batch)));
  }

  /// A holder asks at every step until it gets a response.
  private void renew() {
    model.forEach(
        (id, lease) -> {
          if (lease.renewalsLeft > 0 && lease.nextRenewal <= now) {
            mayBeRenewed(lease);
            answered(lease, leader.lessor.renew(id));
          }
        });
  }

  private void mayBeRenewed(Expected lease) {
    lease.latest = Math.max(lease.latest, now + lease.ttl);
    lease.silentSince = now;
  }

  private void answered(Expected lease, LeaseOutcome<Renewal> outcome) {
    if (outcome instanceof LeaseOutcome.Found) {
      lease.earliest = now + lease.ttl;
      lease.nextRenewal = now + lease.period;
      lease.renewalsLeft--;
    }
  }

  private void expire() {
    List<Long> overdue = leader.lessor.takeOverdue(LEASES, SECOND);
    for (long id : overdue) {
      Expected lease = model.remove(id);
      assertTrue(now >= lease.earliest, () -> "early by " + (lease.earliest - now) + " ns");
      assertTrue(lease.renewalsLeft <= 0, "a lease that is being renewed was lost");
      expired++;
    }
    apply((leases, batch) -> overdue.forEach(id -> leases.remove(id, batch)));
    for (Expected lease : model.values()) {
      assertTrue(now < lease.latest, () -> "a lease of " + lease.ttl / SECOND + " s is late");
    }
  }

  /// An entry takes a step to commit. Some proposals time out first, and commit all the same.
  private void checkpoint() {
    commitCheckpoints();
    if (!timedOut && !proposed.isEmpty()) {
      leader.lessor.checkpointsCompleted(proposed, true);
    }
    leader.lessor.enableCheckpoints(checkpoints);
    proposed = leader.lessor.takeCheckpoints(LEASES);
    for (Lease checkpoint : proposed) {
      Expected lease = model.get(checkpoint.getID());
      assertTrue(checkpoints, "a lease was checkpointed in a mixed cluster");
      assertTrue(lease.period > lease.ttl / 2 || lease.renewalsLeft <= 0, "a needless write");
    }
    timedOut = !proposed.isEmpty() && random.nextInt(8) == 0;
    if (timedOut) {
      leader.lessor.checkpointsCompleted(proposed, false);
    }
  }

  private void commitCheckpoints() {
    apply(
        (leases, batch) ->
            proposed.forEach(
                lease -> leases.checkpoint(lease.getID(), lease.getRemainingTTL(), batch)));
  }

  private void changeLeader() {
    Node next = nodes.get((nodes.indexOf(leader) + 1 + random.nextInt(2)) % 3);
    if (random.nextBoolean()) {
      commitCheckpoints();
    }
    proposed = List.of();
    switch (random.nextInt(4)) {
      case 0 -> {
        assertTrue(next.lessor.inherit(leader.lessor.resign()));
        elect(next, STEP);
        for (Expected lease : model.values()) {
          lease.latest += STEP + ELECTION;
          lease.silentSince = now;
        }
      }
      case 1 -> {
        if (random.nextBoolean()) {
          nodes.forEach(Node::restart);
        }
        failOver(next, random.nextLong(5 * SECOND, 200 * SECOND));
      }
      default -> {
        leader.restart();
        failOver(next, random.nextLong(2 * ELECTION));
      }
    }
  }

  private void failOver(Node next, long downtime) {
    long crash = now;
    elect(next, downtime);
    for (Expected lease : model.values()) {
      long latest = now + lease.ttl + ELECTION;
      if (checkpoints && crash - lease.silentSince > lease.ttl * 0.54 + 3 * SECOND) {
        // Only rounding, the time to commit, and the age of the last checkpoint are added.
        long kept = lease.latest + downtime + lease.ttl / 10 + 3 * SECOND + ELECTION;
        latest = Math.min(latest, Math.max(kept, now + 5 * ELECTION));
      }
      lease.silentSince = now;
      lease.latest = latest;
    }
  }

  private void elect(Node next, long downtime) {
    term++;
    nodes.forEach(node -> node.follow(0));
    now += downtime;
    leader = next;
    for (Node node : nodes) {
      node.follow(next.id);
      var _ = node.lessor.termBegan(term);
    }
  }
}
