package dev.etcdj.simulation.world;

import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.simulation.check.Broken;
import dev.etcdj.simulation.workload.AbandonedLease;
import dev.etcdj.simulation.workload.SteadyWriter;
import dev.etcdj.simulation.world.SharedCondition.Kind;
import dev.etcdj.simulation.world.SharedCondition.Rhythm;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/// Applies a [SharedCondition] to a cluster under a steady load, and checks liveness: elections
/// stop, and a lease that nobody renews ends within twice its TTL.
final class SharedConditionRun {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;
  private static final long TTL_SECONDS = 20;

  /// The condition may cause elections for this long, and after it only those that raise the
  /// leader's priority, or choose a member whose disk has lately been better.
  private static final long SETTLE_NANOS = 25 * SECOND;

  private static final long RUN_NANOS = 45 * SECOND;

  /// A successor's disk must have been better for this long.
  private static final long BETTER_NANOS = 5 * SECOND;

  /// What the leader knows of the disks can be this old at the election.
  private static final long REPORT_AGE_NANOS = 2 * SECOND;

  private record DiskSample(int member, long nanos, boolean full, long stallNanos) {}

  private final World world;
  private final SharedCondition condition;
  private final SplittableRandom random;
  private final AbandonedLease lease;
  private final SteadyWriter writer;
  private final List<DiskSample> samples = new ArrayList<>();

  private long beganNanos = -1;
  private long electionsBefore;
  private long settledElections;
  private int settledLeader;
  private Member firstLeader;
  private boolean over;

  SharedConditionRun(World world, SharedCondition condition, SplittableRandom random) {
    this.world = world;
    this.condition = condition;
    this.random = random;
    this.lease = new AbandonedLease(world, random.split(), TTL_SECONDS);
    this.writer = new SteadyWriter(world, random.split());
  }

  /// Called regularly from the start of the world.
  ///
  /// @return whether the run is over
  boolean look() {
    if (beganNanos < 0) {
      if (lease.grant() && leader().isPresent()) {
        begin();
      }
      Broken.unless(world.time().now() < 30 * SECOND, "a leader is found", () -> "no grant");
      return false;
    }
    long passed = world.time().now() - beganNanos;
    Broken.unless(
        lease.hasEnded() || passed < 2 * TTL_SECONDS * SECOND,
        "an abandoned lease ends within twice its TTL",
        () -> "it is " + passed / SECOND + " s old");
    int leader =
        world.members().stream().filter(Member::isLeader).mapToInt(Member::number).max().orElse(0);
    // A member's number is its rank by priority, and it may catch up late.
    boolean rose = condition.priorities() && leader > settledLeader;
    boolean better = leader != 0 && leader != settledLeader && hasBetterDisk(leader);
    if (passed < SETTLE_NANOS || condition.kind() == Kind.TRANSFERS || rose || better) {
      settledElections = world.stats().elections;
      settledLeader = leader;
    }
    world.members().stream().filter(Member::isUp).forEach(this::sampleDisk);
    Broken.unless(
        world.stats().elections == settledElections,
        "elections stop",
        () -> "there was another one after " + passed / SECOND + " s");
    if (passed >= RUN_NANOS) {
      end();
    }
    return over;
  }

  private void sampleDisk(Member member) {
    var space = member.machine().space();
    samples.add(
        new DiskSample(member.number(), world.time().now(), space.isStuck(), space.stallNanos()));
  }

  private boolean hasBetterDisk(int successor) {
    long now = world.time().now();
    Stream<DiskSample> former = samplesOf(settledLeader, now - REPORT_AGE_NANOS, now);
    Stream<DiskSample> next = samplesOf(successor, now - BETTER_NANOS, now - REPORT_AGE_NANOS);
    return switch (condition.kind()) {
      // Segments are preallocated, so a full disk may first stop a WAL late, and only the leader's.
      case FULL_WAL -> former.anyMatch(DiskSample::full) && next.noneMatch(DiskSample::full);
      // Only the slowest stores hold writes up, so a faster one may show its advantage late.
      case STALLED_STORE -> longestStall(former) > Math.max(SECOND, longestStall(next) * 3 / 2);
      default -> false;
    };
  }

  private Stream<DiskSample> samplesOf(int member, long from, long to) {
    return samples.stream().filter(s -> s.member() == member && s.nanos() > from && s.nanos() < to);
  }

  private static long longestStall(Stream<DiskSample> samples) {
    return samples.mapToLong(DiskSample::stallNanos).max().orElse(0);
  }

  private Optional<Member> leader() {
    return world.members().stream().filter(Member::isLeader).findFirst();
  }

  private void begin() {
    beganNanos = world.time().now();
    firstLeader = leader().orElseThrow();
    electionsBefore = world.stats().elections;
    writer.start();
    switch (condition.kind()) {
      case ONE_SLOW_LEADER -> set(firstLeader, true);
      case TRANSFERS -> repeat(random.nextBoolean() ? 3 * SECOND : 200 * MILLI, this::transfer);
      case REFUSED_CONNECTIONS -> repeat(SECOND, this::refuseConnections);
      case PAUSES -> repeat(4 * SECOND, this::pauseAll);
      default -> {
        // A member whose WAL alone is full has to stop when the others go on writing.
        if (condition.rhythm() == Rhythm.INDEPENDENT && condition.kind() != Kind.FULL_WAL) {
          world.members().forEach(member -> come(List.of(member)));
        } else {
          come(world.members());
        }
      }
    }
    if (condition.kind() == Kind.SLOW_SYNCS_AND_KILL) {
      world.time().after(2 * SECOND, () -> leader().ifPresent(Member::kill));
    }
  }

  private void come(List<Member> members) {
    if (over) {
      return;
    }
    members.forEach(member -> set(member, true));
    if (condition.rhythm() != Rhythm.STEADY) {
      world.time().after(random.nextLong(4 * SECOND, 9 * SECOND), () -> go(members));
    }
  }

  private void go(List<Member> members) {
    members.forEach(member -> set(member, false));
    world.time().after(random.nextLong(SECOND / 2, 2 * SECOND), () -> come(members));
  }

  private void set(Member member, boolean on) {
    world.trace().note("condition", member.number(), on ? 1 : 0, 0);
    switch (condition.kind()) {
      case SLOW_SYNCS, SLOW_SYNCS_AND_KILL, ONE_SLOW_LEADER ->
          member.slowSyncs(on ? random.nextLong(260 * MILLI, 800 * MILLI) : 0);
      case STALLED_SYNCS -> member.slowSyncs(on ? random.nextLong(1_200 * MILLI, 2 * SECOND) : 0);
      case STALLED_STORE -> member.stallStore(on ? random.nextLong(2 * SECOND, 4 * SECOND) : 0);
      case FULL_STORE -> {
        if (on) {
          member.fillStoreDisk(0);
        } else {
          member.disk().freeStore();
        }
      }
      case FULL_WAL -> member.disk().files().leaveFree(on ? 0 : Long.MAX_VALUE);
      case FULL_LOG_MEMORY -> member.stallApply(on ? 300 * MILLI : 0);
      // The writer reaches these limits by itself, and the operator disarms each alarm.
      case FULL_QUOTA, FULL_INDEX -> {}
      case PAUSES, REFUSED_CONNECTIONS, TRANSFERS -> {}
    }
  }

  /// Runs `what` after each pause of one to two times `nanos`.
  private void repeat(long nanos, Runnable what) {
    world
        .time()
        .after(
            random.nextLong(nanos, 2 * nanos),
            () -> {
              if (!over) {
                what.run();
                repeat(nanos, what);
              }
            });
  }

  private void transfer() {
    leader()
        .ifPresent(
            leader -> {
              world.checks().quorumCheckPutOff(leader);
              leader.core().raft().transferLeader(world.anyMember(random).id());
            });
  }

  private void pauseAll() {
    long nanos = random.nextLong(SECOND / 2, 3 * SECOND);
    world.members().forEach(member -> member.pause(nanos));
  }

  private void refuseConnections() {
    leader()
        .ifPresent(
            leader -> {
              world.network().separate(1 << leader.number(), true);
              world.members().stream()
                  .filter(other -> other != leader)
                  .forEach(other -> other.core().raft().reportGone(leader.id()));
              world.time().after(random.nextLong(300 * MILLI, 500 * MILLI), world.network()::heal);
            });
  }

  private void end() {
    over = true;
    writer.stop();
    world.members().forEach(member -> set(member, false));
    world.stats().refused += writer.refused();
    long counted =
        world.members().stream()
            .filter(Member::isUp)
            .map(member -> member.core().counters().transfers())
            .mapToLong(of -> Arrays.stream(TransferReason.Kind.values()).mapToLong(of).sum())
            .sum();
    world.stats().transfers += counted;
    long elections = world.stats().elections - electionsBefore;
    // The last transfer may be under way.
    Broken.unless(
        condition.kind() != Kind.TRANSFERS || counted >= elections - 1,
        "every transfer is counted",
        () -> counted + " of " + elections);
    Broken.unless(
        condition.kind() != Kind.ONE_SLOW_LEADER || (!firstLeader.isLeader() && counted > 0),
        "a leader that alone is slow hands over",
        () -> "member " + firstLeader.number() + " has not");
  }
}
