package dev.etcdj.simulation.world;

import dev.etcdj.core.node.NodeLimits;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.SizeLimits;
import dev.etcdj.server.member.assembly.Limits;
import java.util.random.RandomGenerator;

/// What kind of world a seed makes: how many members, their settings, which faults may happen.
///
/// @param faultNanos how long faults go on
/// @param clients key-value clients
/// @param loss chance of each message to be lost while the network is lossy
/// @param duplication chance of each message to come twice
/// @param orderedStreams whether messages of one stream keep their order, as TCP has it
/// @param clockSkew greatest relative deviation of a member's clock
/// @param slowApply whether apply loops lag behind
/// @param slowDisk whether syncs take long
/// @param diskFaults whether disks fail and fill up
/// @param tinyBatches whether the store commits a few operations at a time
/// @param maxSegments released log segments kept
/// @param checkpoints whether the log keeps how much time is left of leases, every second
/// @param replaces whether a member is replaced by a new one
/// @param losesData whether a member loses data that were durable
/// @param leaseReads which members have lease reads enabled
/// @param replicas how many join beside the members
/// @param tieBreaker whether member 2 has the priority 0
/// @param shared what happens in place of the faults; null in the main simulation
public record Scenario(
    int members,
    long faultNanos,
    long meanFaultPauseNanos,
    int clients,
    int operations,
    int keys,
    boolean wideReads,
    int watchers,
    int leases,
    int valueBytes,
    double loss,
    double duplication,
    boolean orderedStreams,
    double clockSkew,
    boolean slowApply,
    boolean slowDisk,
    boolean diskFaults,
    boolean tinyBatches,
    long snapshotCount,
    long catchupEntries,
    int segmentBytes,
    int maxSegments,
    boolean preVote,
    Limits limits,
    boolean replaces,
    boolean losesData,
    boolean checkpoints,
    LeaseReads leaseReads,
    int replicas,
    boolean tieBreaker,
    SharedCondition shared) {
  private static final long SECOND = 1_000_000_000L;

  /// With `SOME`, a member draws its setting at each start.
  public enum LeaseReads {
    NONE,
    SOME,
    ALL
  }

  static Scenario of(RandomGenerator random) {
    int members = new int[] {1, 2, 3, 3, 3, 3, 3, 3, 4, 5}[random.nextInt(10)];
    boolean cutsOften = random.nextInt(3) > 0;
    int incident = random.nextInt(6);
    return new Scenario(
        members,
        3 * SECOND + random.nextLong(5 * SECOND),
        SECOND / 3 + random.nextLong(SECOND),
        2 + random.nextInt(3),
        60 + random.nextInt(80),
        1 + random.nextInt(6),
        random.nextInt(4) == 0,
        1 + random.nextInt(3),
        random.nextInt(3),
        random.nextInt(3) == 0 ? 400 : 8,
        random.nextInt(3) * 0.05,
        random.nextInt(3) * 0.03,
        random.nextInt(4) > 0,
        random.nextInt(3) == 0 ? 0.1 : 0.001,
        random.nextInt(4) == 0,
        random.nextInt(4) == 0,
        random.nextInt(3) == 0,
        random.nextBoolean(),
        cutsOften ? 3 + random.nextInt(30) : 10_000,
        cutsOften ? 1 + random.nextInt(10) : 5_000,
        random.nextInt(2) == 0 ? 4_096 : 16_384,
        1 + random.nextInt(3),
        random.nextInt(5) > 0,
        limits(random, cutsOften),
        members >= 3 && incident < 2,
        members >= 3 && incident == 2,
        random.nextBoolean(),
        LeaseReads.values()[random.nextInt(3)],
        members >= 3 && incident < 2 ? 0 : Math.max(0, random.nextInt(5) - 2),
        random.nextInt(6) == 0,
        null);
  }

  /// A healthy cluster whose limits `shared` reaches soon. Its checkpoints are off, so that only
  /// the hand-over keeps a lease's remaining time.
  static Scenario of(SharedCondition shared, RandomGenerator random) {
    SharedCondition.Kind kind = shared.kind();
    Limits drawn = limits(random, false, kind == SharedCondition.Kind.FULL_LOG_MEMORY);
    Limits limits =
        new Limits(
            drawn.queues(),
            drawn.requests(),
            drawn.raft(),
            drawn.watch(),
            kind == SharedCondition.Kind.FULL_INDEX
                ? new NodeLimits.Index(1_000, Long.MAX_VALUE)
                : drawn.index(),
            drawn.admission());
    return new Scenario(
        new int[] {2, 3, 3, 3, 5}[random.nextInt(5)],
        0,
        0,
        0,
        0,
        1,
        false,
        1,
        // Their requests bypass admission, and would use up the reserve of a full WAL.
        kind == SharedCondition.Kind.FULL_WAL ? 0 : 1,
        8,
        0,
        0,
        true,
        0.001,
        false,
        false,
        false,
        kind == SharedCondition.Kind.STALLED_STORE,
        10_000,
        5_000,
        16_384,
        3,
        true,
        limits,
        false,
        false,
        false,
        LeaseReads.NONE,
        0,
        false,
        shared);
  }

  /// Members that there ever are.
  int places() {
    return members + (replaces ? 1 : replicas);
  }

  /// Whether the member of that number is a replica.
  public boolean isReplica(int number) {
    return replicas > 0 && number > members;
  }

  /// Small limits, so that short runs reach them.
  public static Limits limits(RandomGenerator random, boolean cutsOften) {
    return limits(random, cutsOften, random.nextInt(4) == 0);
  }

  private static Limits limits(RandomGenerator random, boolean cutsOften, boolean tight) {
    return new Limits(
        new NodeLimits.Queues(
            tight ? 16 : 128, tight ? 2_048 : 1 << 20, tight ? 4 : 64, tight ? 2 : 32),
        new NodeLimits.Requests(tight ? 32 : 128, tight ? 16 : 128, Long.MAX_VALUE),
        new NodeLimits.Raft(
            new NodeLimits.Log(
                cutsOften ? 1 + random.nextInt(10) : 100,
                tight ? 1_024 : 1 << 20,
                cutsOften ? 10_000 : 1 << 20),
            tight ? 512 : 1 << 20,
            tight ? 2 : 32,
            tight ? 1_024 : 0),
        new NodeLimits.Watch(1 << 20, 4 << random.nextInt(5)),
        new NodeLimits.Index(Long.MAX_VALUE, Long.MAX_VALUE),
        admission(tight));
  }

  /// With tight limits every response needs a reservation, and only one has room.
  private static Admission.Limits admission(boolean tight) {
    return new Admission.Limits(
        new MemoryPool(4 << 20, tight ? 16 : 4 << 20),
        tight ? 0 : 64 << 10,
        tight ? 2_000 : 1 << 20,
        SizeLimits.NONE);
  }

  /// The limits for one run of one member, with a memory pool of its own.
  Limits newMemberLimits() {
    Admission.Limits own = admission(limits.admission().smallResponseBytes() == 0);
    return new Limits(
        limits.queues(), limits.requests(), limits.raft(), limits.watch(), limits.index(), own);
  }
}
