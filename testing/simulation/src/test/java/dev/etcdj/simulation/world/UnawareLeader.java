package dev.etcdj.simulation.world;

import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/// Replaces the leader as fast as possible without its knowledge, up to twice in a run. A stale
/// read needs several faults within one lease, which the [Nemesis] rarely draws.
final class UnawareLeader {
  private static final long MILLI = 1_000_000L;
  private static final long HEARTBEAT_NANOS = Configs.HEARTBEAT_MILLIS * MILLI;
  private static final long ELECTION_NANOS = Configs.ELECTION_MILLIS * MILLI;

  private final World world;
  private final Nemesis nemesis;
  private final SplittableRandom random;

  UnawareLeader(World world, Nemesis nemesis, SplittableRandom random) {
    this.world = world;
    this.nemesis = nemesis;
    this.random = random;
  }

  void begin() {
    if (world.scenario().replaces()) {
      after(500 * MILLI, () -> strike(true));
    } else if (world.scenario().replicas() > 0) {
      after(1_500 * MILLI + random.nextLong(1_500 * MILLI), () -> strike(true));
    }
    // A strike early in the run would often keep the learner from joining before the faults end.
    long fromNanos = world.scenario().replaces() ? 3_000 * MILLI : 500 * MILLI;
    if (world.scenario().leaseReads() != Scenario.LeaseReads.NONE) {
      after(fromNanos + random.nextLong(1_500 * MILLI), () -> strike(false));
    }
  }

  private void strike(boolean awaitsLearner) {
    Member leader = world.members().stream().filter(Member::isLeader).findFirst().orElse(null);
    if (leader == null || (awaitsLearner && learners().isEmpty())) {
      after(HEARTBEAT_NANOS, () -> strike(awaitsLearner));
      return;
    }
    int kind = awaitsLearner ? 0 : random.nextInt(4);
    world.trace().note("unaware-leader", leader.number(), kind, 0);
    switch (kind) {
      case 0 -> isolateAndElect(leader);
      case 1 -> pauseDuringHeartbeat(leader);
      case 2 -> transfer(leader);
      default -> restartFollowers(leader);
    }
  }

  /// The learners stay with the leader. The voters forget it, and one campaigns again and again.
  private void isolateAndElect(Member leader) {
    int side = 1 << leader.number();
    for (Member learner : learners()) {
      side |= 1 << learner.number();
    }
    nemesis.cut(side, true);
    forFollowers(leader, follower -> follower.core().raft().reportGone(leader.id()));
    Member candidate = anyOther(leader);
    for (long delay = 20 * MILLI; delay < ELECTION_NANOS / 2; delay += 20 * MILLI) {
      after(delay, () -> ifUp(candidate, member -> member.core().raft().campaign()));
    }
  }

  /// The responses to a heartbeat wait in the leader's inbox until it has a successor.
  private void pauseDuringHeartbeat(Member leader) {
    long heldNanos = HEARTBEAT_NANOS * 5 / 4;
    long pauseNanos = ELECTION_NANOS / 2 + random.nextLong(ELECTION_NANOS / 2);
    forFollowers(leader, follower -> follower.pause(heldNanos));
    after(heldNanos, () -> ifUp(leader, member -> member.pause(pauseNanos)));
    after(heldNanos + 5 * MILLI, () -> isolateAndElect(leader));
  }

  /// The target may act on `TimeoutNow` only after the leader has aborted the transfer.
  private void transfer(Member leader) {
    Member target = anyOther(leader);
    long lateNanos = random.nextInt(3) == 0 ? ELECTION_NANOS + HEARTBEAT_NANOS : 10 * MILLI;
    ifUp(target, member -> member.pause(lateNanos));
    world.checks().quorumCheckPutOff(leader);
    var _ = leader.core().raft().transferLeadership(target.id());
    after(lateNanos, () -> nemesis.cut(1 << leader.number(), true));
  }

  private void restartFollowers(Member leader) {
    forFollowers(
        leader,
        follower -> {
          follower.kill();
          follower.start();
        });
    isolateAndElect(leader);
  }

  private Member anyOther(Member leader) {
    List<Member> others = world.members().stream().filter(member -> member != leader).toList();
    return others.get(random.nextInt(others.size()));
  }

  private List<Member> learners() {
    return world.members().stream()
        .filter(member -> member.isServing() && member.machine().membership().isLearner())
        .toList();
  }

  private void forFollowers(Member leader, Consumer<Member> action) {
    List<Member> learners = learners();
    for (Member member : world.members()) {
      if (member != leader && !learners.contains(member)) {
        ifUp(member, action);
      }
    }
  }

  private static void ifUp(Member member, Consumer<Member> action) {
    if (member.isUp()) {
      action.accept(member);
    }
  }

  private void after(long delayNanos, Runnable fault) {
    Runnable guarded =
        () -> {
          if (world.faultsAllowed()) {
            fault.run();
          }
        };
    world.time().after(delayNanos, guarded);
  }
}
