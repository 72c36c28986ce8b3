package dev.etcdj.server.cluster.health;

import com.google.errorprone.annotations.ThreadSafe;
import dev.etcdj.server.statemachine.space.StoreSpace;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Finds what keeps this member from serving: a lack of space, a stalled disk, or a snapshot.
///
/// A member that is only busy must keep its clients, or it would pass its overload on. So a backlog
/// is no fault, and a wait counts only while the process runs and the work makes no progress.
@ThreadSafe
public final class LocalFaults {
  private static final long MIN_STALL_NANOS = 2_000_000_000L;

  /// A leader sends a snapshot again well within this time if the member could not store it.
  private static final long SNAPSHOT_RETRY_NANOS = 10_000_000_000L;

  enum Cause {
    NONE,
    SPACE,
    STALL,
    SNAPSHOT
  }

  /// @param reason for the operator
  record Fault(Fitness fitness, Cause cause, String reason) {
    static final Fault NONE = new Fault(Fitness.HEALTHY, Cause.NONE, "");
  }

  /// After this time a wait is a stall.
  final long stallNanos;

  private final StoreSpace space;
  private final LongSupplier syncStallNanos;
  private final LongSupplier appliedIndex;
  private final BooleanSupplier installing;
  private final LongSupplier nanoClock;

  private long sampledNanos;
  private long commitProgress;
  private long logWaitNanos;
  private long storeWaitNanos;
  private long snapshotWaitNanos;
  private long slowUntilNanos;

  private int incomingSnapshots;
  private long snapshotIndex;
  private long snapshotEndedNanos;

  /// @param syncStallNanos how long the WAL has waited for its disk
  /// @param installing whether the apply loop is installing a snapshot
  public LocalFaults(
      StoreSpace space,
      LongSupplier syncStallNanos,
      LongSupplier appliedIndex,
      BooleanSupplier installing,
      long electionNanos,
      LongSupplier nanoClock) {
    this.space = space;
    this.syncStallNanos = syncStallNanos;
    this.appliedIndex = appliedIndex;
    this.installing = installing;
    this.nanoClock = nanoClock;
    this.stallNanos = Math.max(MIN_STALL_NANOS, 2 * electionNanos);
    this.sampledNanos = nanoClock.getAsLong();
    this.slowUntilNanos = sampledNanos;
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

  long appliedIndex() {
    return appliedIndex.getAsLong();
  }

  /// Measures the waits. Called every [MemberHealth#PERIOD_NANOS].
  synchronized void sample() {
    long now = nanoClock.getAsLong();
    // A late timer shows that the process was paused or had no CPU, which is not the disk's fault.
    long ran = now - sampledNanos > 2 * MemberHealth.PERIOD_NANOS ? 0 : now - sampledNanos;
    sampledNanos = now;
    long progress = space.commitProgress();
    logWaitNanos = Math.min(logWaitNanos + ran, syncStallNanos.getAsLong());
    storeWaitNanos =
        progress == commitProgress ? Math.min(storeWaitNanos + ran, space.stallNanos()) : 0;
    commitProgress = progress;
    snapshotWaitNanos = awaitsSnapshot() ? snapshotWaitNanos + ran : 0;
    if (Math.max(logWaitNanos, storeWaitNanos) >= stallNanos / 2) {
      slowUntilNanos = now + stallNanos;
    }
  }

  /// Returns the worst fault that the member has now.
  synchronized Fault worst() {
    boolean logStalled = logWaitNanos >= stallNanos;
    boolean stalled = logStalled || storeWaitNanos >= stallNanos;
    boolean lacksSnapshot = snapshotWaitNanos >= stallNanos && awaitsSnapshot();
    String shortage = space.localShortage();
    if (shortage != null) {
      boolean blocked = stalled || lacksSnapshot || !space.storeTakesMore();
      return new Fault(blocked ? Fitness.BLOCKED : Fitness.FULL, Cause.SPACE, shortage);
    }
    if (stalled) {
      String reason = "the disk of the " + (logStalled ? "WAL" : "store") + " does not respond";
      return new Fault(Fitness.BLOCKED, Cause.STALL, reason);
    }
    if (lacksSnapshot) {
      return new Fault(Fitness.BLOCKED, Cause.SNAPSHOT, "it waits for the leader's snapshot");
    }
    boolean slow = nanoClock.getAsLong() - slowUntilNanos < 0;
    return slow ? new Fault(Fitness.SLOW, Cause.STALL, "its disk is slow") : Fault.NONE;
  }

  private boolean awaitsSnapshot() {
    boolean offered =
        incomingSnapshots > 0 || nanoClock.getAsLong() - snapshotEndedNanos < SNAPSHOT_RETRY_NANOS;
    return installing.getAsBoolean() || (offered && appliedIndex() < snapshotIndex);
  }
}
