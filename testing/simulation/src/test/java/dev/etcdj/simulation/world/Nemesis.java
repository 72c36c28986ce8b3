package dev.etcdj.simulation.world;

import dev.etcdj.testkit.disk.FaultyDevice.Fault;
import dev.etcdj.testkit.disk.FaultyDisk.Call;
import java.util.List;
import java.util.SplittableRandom;

/// Causes faults, one after the other or several at a time, and ends each after a while.
final class Nemesis {
  private static final long MILLI = 1_000_000L;

  private final World world;
  private final SplittableRandom random;
  private int cuts;

  Nemesis(World world, SplittableRandom random) {
    this.world = world;
    this.random = random;
  }

  void begin() {
    world.time().after(1_500 * MILLI + random.nextLong(1_000 * MILLI), this::strike);
  }

  private void strike() {
    if (!world.faultsAllowed()) {
      return;
    }
    Member victim = victim();
    if (random.nextInt(4) == 0) {
      failRead(victim());
    }
    switch (random.nextInt(17)) {
      case 0, 1 -> crash(victim);
      case 2 -> kill(victim);
      case 3 -> crashAll();
      case 4 -> shutDown(victim);
      case 5, 6 -> pause(victim);
      case 7 -> cut(1 << victim.number(), true);
      case 8 -> reject(victim);
      case 9 -> cut(1 << victim.number(), false);
      case 10 ->
          cut(
              random.nextInt(2 << (world.scenario().members() + world.scenario().replicas())),
              true);
      case 11 -> lose();
      case 12 -> breakDisk(victim);
      case 13 -> cut(~(1 << victim.number()), false);
      case 14 -> transferTo(world.anyMember(random));
      case 15 -> jumpClocks(victim);
      default -> stall(victim);
    }
    world.time().after(random.nextLong(2 * world.scenario().meanFaultPauseNanos()), this::strike);
  }

  /// Chooses the leader more often than others.
  private Member victim() {
    List<Member> members = world.members();
    if (random.nextBoolean()) {
      for (Member member : members) {
        if (member.isLeader()) {
          return member;
        }
      }
    }
    return members.get(random.nextInt(members.size()));
  }

  private long aWhile() {
    return random.nextInt(4) == 0
        ? random.nextLong(6_000 * MILLI)
        : 50 * MILLI + random.nextLong(2_000 * MILLI);
  }

  private void crash(Member victim) {
    if (victim.isUp()) {
      world.stats().crashes++;
      if (random.nextInt(3) == 0) {
        victim.crashInSync();
      } else {
        victim.crash();
      }
    }
  }

  private void kill(Member victim) {
    if (victim.isUp()) {
      world.stats().crashes++;
      victim.kill();
    }
  }

  /// The power of all fails at once.
  private void crashAll() {
    world.members().forEach(this::crash);
  }

  private void shutDown(Member victim) {
    if (victim.isUp() && !victim.isPaused()) {
      victim.terminate();
    }
  }

  private void pause(Member victim) {
    if (victim.isUp()) {
      world.stats().pauses++;
      victim.pause(aWhile());
    }
  }

  /// Separates the members whose bit is set from the others, for a while.
  void cut(int members, boolean bothWays) {
    world.stats().cuts++;
    world.stats().oneWayCuts += bothWays ? 0 : 1;
    world.trace().note("cut", 0, members, bothWays ? 2 : 1);
    world.network().separate(members, bothWays);
    int mine = ++cuts;
    world
        .time()
        .after(
            aWhile(),
            () -> {
              if (mine == cuts) {
                world.trace().note("join", 0, 0, 0);
                world.network().heal();
              }
            });
  }

  /// A firewall that refuses connections: to the others it looks as if the process had ended.
  private void reject(Member victim) {
    cut(1 << victim.number(), true);
    for (Member other : world.members()) {
      if (other != victim && other.isUp() && random.nextInt(4) > 0) {
        other.core().raft().reportGone(victim.id());
      }
    }
  }

  /// As MoveLeader does, but also to a member that is down, far behind or a learner.
  private void transferTo(Member target) {
    for (Member member : world.members()) {
      if (member.isLeader() && member != target) {
        world.trace().note("transfer", member.number(), target.number(), 0);
        world.checks().quorumCheckPutOff(member);
        var _ =
            member
                .core()
                .raft()
                .transferLeadership(target.id())
                .thenAccept(moved -> world.stats().transfers += moved ? 1 : 0);
        if (random.nextInt(3) == 0) {
          // It may never hear that it has a successor.
          cut(~(1 << member.number()), false);
        }
      }
    }
  }

  /// A jump ends a voter's promise early, which lease reads do not tolerate. On a leader it only
  /// shortens the lease.
  private void jumpClocks(Member victim) {
    boolean mayHavePromised =
        world.scenario().leaseReads() != Scenario.LeaseReads.NONE
            && victim.isUp()
            && !victim.isLeader();
    if (mayHavePromised) {
      return;
    }
    world.stats().clockJumps++;
    victim.jumpClocks(random.nextInt(4) == 0 ? random.nextLong(3_600_000 * MILLI) : aWhile());
  }

  private void lose() {
    world.network().lossy(true);
    world.time().after(aWhile(), () -> world.network().lossy(false));
  }

  /// It stops only a member that has yet to apply entries which its start has left in the WAL.
  private void failRead(Member victim) {
    if (world.scenario().diskFaults() && victim.isUp()) {
      victim.disk().failNextRead();
      if (victim.startedWithBacklog()) {
        victim.expectFailure();
      }
    }
  }

  private void breakDisk(Member victim) {
    if (!world.scenario().diskFaults() || !victim.isUp()) {
      return;
    }
    int kind = random.nextInt(8);
    world.trace().note("breaks-disk", victim.number(), kind, 0);
    if (kind == 4) {
      fillStoreDisk(victim);
      return;
    }
    if (kind == 2) {
      fillWalDisk(victim);
      return;
    }
    if (kind == 5) {
      victim.disk().storeDevice().failNextCommit(Fault.NO_SPACE);
      return;
    }
    victim.expectFailure();
    switch (kind) {
      case 0 -> victim.disk().files().failSync(random.nextInt(4));
      case 1 -> victim.disk().files().failWriteAfter(random.nextInt(2_000));
      case 6 -> victim.disk().snapshots().failNextCall(true);
      case 3 ->
          victim
              .disk()
              .storeDevice()
              .failNextCommit(
                  random.nextBoolean() ? Fault.ERROR_BEFORE_WRITE : Fault.ERROR_AFTER_WRITE);
      default ->
          victim
              .disk()
              .files()
              .failNext(Call.values()[random.nextInt(Call.values().length)], random.nextBoolean());
    }
  }

  /// The member must not stop: its WAL waits for space.
  private void fillWalDisk(Member victim) {
    victim.disk().files().leaveFree(random.nextInt(20_000));
    world.time().after(aWhile(), () -> victim.disk().files().leaveFree(Long.MAX_VALUE));
  }

  /// A store without room stops nobody: the member goes on when there is some again. Now and then
  /// all members share the fate.
  private void fillStoreDisk(Member victim) {
    long nanos = aWhile();
    List<Member> victims = nanos % 4 == 0 ? world.members() : List.of(victim);
    for (Member member : victims) {
      if (member.isUp()) {
        member.fillStoreDisk(200);
        int life = member.life();
        world.time().after(nanos, () -> freeStoreDisk(member, life));
      }
    }
  }

  private static void freeStoreDisk(Member member, int life) {
    if (member.life() == life) {
      member.disk().freeStore();
    }
  }

  private void stall(Member victim) {
    victim.stallDisk(50 * MILLI + random.nextLong(1_500 * MILLI));
    world.time().after(aWhile(), () -> victim.stallDisk(0));
  }
}
