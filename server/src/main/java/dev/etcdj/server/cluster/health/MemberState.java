package dev.etcdj.server.cluster.health;

import dev.etcdj.server.config.TimingConfig;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// What a member tells the others about itself, on [MemberHealth#PATH].
///
/// ```
/// response = fitness, applied index, priority, longest wait, fault-free time, time with room,
///            index share, checkpoints, 1 for a replica
/// ```
///
/// Each field has 8 bytes, big-endian. A reader ignores what follows.
///
/// @param priority its `--leader-priority`, or [#CANNOT_LEAD]
/// @param disk null for etcd, which tells nothing
/// @param indexShareBytes its memory for the key index; [Long#MAX_VALUE] if it does not tell
/// @param acceptsCheckpoints whether it is known to reset a lease's checkpoint at a renewal
public record MemberState(
    Fitness fitness,
    long appliedIndex,
    int priority,
    @Nullable Disk disk,
    long indexShareBytes,
    boolean acceptsCheckpoints,
    Kind kind) {

  /// What runs there.
  public enum Kind {
    /// etcd, which applies an added learner by its own `--max-learners`.
    OTHER_PROGRAM,
    MEMBER,
    REPLICA
  }

  /// In place of the priority of a member that is corrupt or cannot serve.
  public static final int CANNOT_LEAD = -1;

  /// etcd lacks the route. It exits when its disk is full.
  static final MemberState ETCD =
      new MemberState(
          Fitness.HEALTHY,
          Long.MAX_VALUE,
          TimingConfig.DEFAULT_LEADER_PRIORITY,
          null,
          Long.MAX_VALUE,
          false,
          Kind.OTHER_PROGRAM);

  private static final int BYTES = 9 * Long.BYTES;

  /// How a member's disks have done lately.
  ///
  /// @param longestWaitNanos the longest wait for a sync or a commit, faded by its age
  /// @param faultFreeNanos for how long they have not been slow, stalled or full
  /// @param roomNanos for how long they have not been full
  public record Disk(long longestWaitNanos, long faultFreeNanos, long roomNanos) {}

  /// Returns null if the response lacks a field.
  static @Nullable MemberState decode(ByteBuffer in) {
    if (in.remaining() < BYTES) {
      return null;
    }
    return new MemberState(
        Fitness.ofCode(in.getLong()),
        in.getLong(),
        (int) in.getLong(),
        new Disk(in.getLong(), in.getLong(), in.getLong()),
        in.getLong(),
        in.getLong() == 1,
        in.getLong() == 1 ? Kind.REPLICA : Kind.MEMBER);
  }

  /// Encodes this member's own state, which always has a disk.
  byte[] encode() {
    Disk own = Objects.requireNonNull(disk);
    return ByteBuffer.allocate(BYTES)
        .putLong(fitness.code)
        .putLong(appliedIndex)
        .putLong(priority)
        .putLong(own.longestWaitNanos())
        .putLong(own.faultFreeNanos())
        .putLong(own.roomNanos())
        .putLong(indexShareBytes)
        .putLong(acceptsCheckpoints ? 1 : 0)
        .putLong(kind == Kind.REPLICA ? 1 : 0)
        .array();
  }

  MemberState with(Fitness other) {
    return new MemberState(
        other, appliedIndex, priority, disk, indexShareBytes, acceptsCheckpoints, kind);
  }
}
