package dev.etcdj.server.cluster.health;

import com.google.errorprone.annotations.ThreadSafe;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.server.cluster.health.DiskFault.Kind;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Finds what is wrong with this member: a lack of space, a slow or stalled disk, or a snapshot
/// that it waits for. No other class reads these signals. No method waits for a disk.
///
/// A member that is only busy has no fault, or it would pass its overload on. So a wait counts only
/// while the process runs and the work makes no progress.
@ThreadSafe
public final class LocalFaults {
  /// After this time without a fault, a disk is trusted not to have it again.
  public static final long TRUST_NANOS = 300_000_000_000L;

  private static final long MIN_STALL_NANOS = 2_000_000_000L;

  /// A wait of this many times [#stallNanos] is not expected to pass by itself.
  private static final int STALLS_UNTIL_BLOCKED = 8;

  /// A past wait counts half after this time.
  private static final double HALF_LIFE_NANOS = 20e9;

  /// A leader sends a snapshot again well within this time if the member could not store it.
  private static final long SNAPSHOT_RETRY_NANOS = 10_000_000_000L;

  /// What keeps this member from serving.
  ///
  /// @param reason for the operator
  record Fault(Fitness fitness, boolean lacksSpace, String reason) {
    static final Fault NONE = new Fault(Fitness.HEALTHY, false, "");
  }

  /// After this time a wait concerns the member's clients.
  final long stallNanos;

  final long electionNanos;
  final StoreSpace space;
  final LongSupplier appliedIndex;
  final BooleanSupplier installing;

  private final RaftHandle raft;
  private final SlowSyncs syncs;
  private final LongSupplier nanoClock;

  private long sampledNanos;
  private long pausedNanos;
  private long commitProgress;
  private long logWaitNanos;
  private long storeWaitNanos;
  private long snapshotWaitNanos;
  private long longestWaitNanos;
  private long lastFaultNanos;
  private long lastFullNanos;
  private boolean wasFull;
  private @Nullable DiskFault diskFault;

  private int incomingSnapshots;
  private long snapshotIndex;
  private long snapshotEndedNanos;

  /// @param installing whether the apply loop is installing a snapshot
  public LocalFaults(
      StoreSpace space,
      RaftHandle raft,
      SlowSyncs syncs,
      LongSupplier appliedIndex,
      BooleanSupplier installing,
      long electionNanos,
      LongSupplier nanoClock) {
    this.space = space;
    this.raft = raft;
    this.syncs = syncs;
    this.appliedIndex = appliedIndex;
    this.installing = installing;
    this.electionNanos = electionNanos;
    this.nanoClock = nanoClock;
    this.stallNanos = Math.max(MIN_STALL_NANOS, 2 * electionNanos);
    this.sampledNanos = nanoClock.getAsLong();
    this.lastFaultNanos = sampledNanos - TRUST_NANOS;
    this.lastFullNanos = lastFaultNanos;
  }

  /// The leader has begun to send a snapshot. [#snapshotEnded] must follow.
  public synchronized void snapshotBegan(long index) {
    incomingSnapshots++;
    snapshotIndex = index;
  }

  /// The snapshot was stored or has failed.
  public synchronized void snapshotEnded() {
    incomingSnapshots--;
    snapshotEndedNanos = nanoClock.getAsLong();
  }

  /// Measures the waits. Called every [MemberHealth#PERIOD_NANOS].
  synchronized void sample() {
    long now = nanoClock.getAsLong();
    long paused = raft.pausedNanos();
    long passed = now - sampledNanos;
    long ran = Math.max(0, passed - (paused - pausedNanos));
    sampledNanos = now;
    pausedNanos = paused;

    long progress = space.commitProgress();
    long syncStall = raft.syncStallNanos();
    // A sync that was under way during a pause says nothing about the disk.
    long longestSync = Math.min(syncs.takeLongestNanos(), logWaitNanos + ran);
    logWaitNanos = Math.min(logWaitNanos + ran, syncStall);
    storeWaitNanos =
        progress == commitProgress ? Math.min(storeWaitNanos + ran, space.stallNanos()) : 0;
    commitProgress = progress;
    snapshotWaitNanos = awaitsSnapshot() ? snapshotWaitNanos + ran : 0;

    long faded = (long) (longestWaitNanos * StrictMath.pow(0.5, passed / HALF_LIFE_NANOS));
    longestWaitNanos = Math.max(faded, Math.max(longestSync, diskWaitNanos()));
    boolean full = space.isStuck();
    // A store finds its disk full at its next commit, so the followers get a period for theirs.
    diskFault = findDiskFault(full && wasFull, syncs.areSlow(now, syncStall));
    wasFull = full;
    if (full) {
      lastFullNanos = now;
    }
    if (full || diskFault != null) {
      lastFaultNanos = now;
    }
  }

  private @Nullable DiskFault findDiskFault(boolean full, boolean slow) {
    String shortage = full ? space.shortage() : null;
    if (shortage != null) {
      return new DiskFault(Kind.FULL, shortage, 0);
    }
    long wait = diskWaitNanos();
    if (wait > electionNanos) {
      boolean ofLog = wait == logWaitNanos;
      return new DiskFault(
          ofLog ? Kind.WAL_STALLED : Kind.STORE_STALLED,
          "the disk of the %s has not answered for %dms"
              .formatted(ofLog ? "log" : "store", wait / 1_000_000),
          wait - electionNanos);
    }
    if (slow) {
      String reason =
          "the p99 of the log's syncs has been above --leader-fsync-limit for %ds"
              .formatted(SlowSyncs.SECONDS);
      return new DiskFault(Kind.SLOW, reason, syncs.limitNanos);
    }
    return null;
  }

  /// How long the WAL or the store had waited for the disk at the last sample.
  synchronized long diskWaitNanos() {
    return Math.max(logWaitNanos, storeWaitNanos);
  }

  /// The fault that the disks had at the last sample.
  synchronized @Nullable DiskFault diskFault() {
    return diskFault;
  }

  synchronized MemberState.Disk disk() {
    long now = nanoClock.getAsLong();
    return new MemberState.Disk(longestWaitNanos, now - lastFaultNanos, now - lastFullNanos);
  }

  /// Returns what keeps the member from serving now. A fault ends with its cause, also between two
  /// samples.
  synchronized Fault worst() {
    long ofLog = Math.min(logWaitNanos, raft.syncStallNanos());
    long ofStore = storeWaitNanos == 0 ? 0 : Math.min(storeWaitNanos, space.stallNanos());
    long ofSnapshot = awaitsSnapshot() ? snapshotWaitNanos : 0;
    long wait = Math.max(ofSnapshot, Math.max(ofLog, ofStore));
    String shortage = space.localShortage();
    if (shortage != null) {
      boolean blocked = wait >= stallNanos || !space.hasApplyCapacity();
      return new Fault(blocked ? Fitness.BLOCKED : Fitness.FULL, true, shortage);
    }
    if (wait < stallNanos) {
      return Fault.NONE;
    }
    return new Fault(
        wait < STALLS_UNTIL_BLOCKED * stallNanos ? Fitness.STALLED : Fitness.BLOCKED,
        false,
        wait == ofLog || wait == ofStore
            ? "the disk of the " + (wait == ofLog ? "WAL" : "store") + " does not respond"
            : "it waits for the leader's snapshot");
  }

  private boolean awaitsSnapshot() {
    boolean offered =
        incomingSnapshots > 0 || nanoClock.getAsLong() - snapshotEndedNanos < SNAPSHOT_RETRY_NANOS;
    return installing.getAsBoolean() || (offered && appliedIndex.getAsLong() < snapshotIndex);
  }
}
