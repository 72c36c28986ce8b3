package dev.etcdj.raft.tracker;

import dev.etcdj.raft.check.RaftInvariantViolation;

/// What a leader knows of one member's log, and what it may send next.
///
/// Invariants: match < next. In state SNAPSHOT, next = max(`pendingSnapshot`, match) + 1; in every
/// other state `pendingSnapshot` is 0. The window of appends in flight is empty unless the state is
/// REPLICATE.
public final class Progress {
  private final long id;
  private final Inflights inflights;
  private long match;
  private long next;

  /// Highest commit index that the member was sent and may have received.
  private long sentCommit;

  private long pendingSnapshot;
  private ProgressState state = ProgressState.PROBE;
  private boolean flowPaused;
  private boolean recentlyActive;
  private boolean emptyAppendDue;

  /// Ticks of the leader since the member last answered.
  private long silentTicks;

  public Progress(long id, long next, Inflights inflights) {
    this.id = id;
    this.next = next;
    this.inflights = inflights;
  }

  /// The member.
  public long id() {
    return id;
  }

  /// Highest index known to be in the member's durable log.
  public long match() {
    return match;
  }

  /// Index of the first entry of the next append.
  public long next() {
    return next;
  }

  public ProgressState state() {
    return state;
  }

  /// Index of the snapshot that is being sent, 0 when there is none.
  public long pendingSnapshot() {
    return pendingSnapshot;
  }

  public Inflights inflights() {
    return inflights;
  }

  /// Whether the member answered since the last check of the quorum (RAFT-43).
  public boolean recentlyActive() {
    return recentlyActive;
  }

  /// The member has answered, or a new period begins in which it has not.
  public void recentlyActive(boolean active) {
    recentlyActive = active;
    silentTicks = active ? 0 : silentTicks;
  }

  long silentTicks() {
    return silentTicks;
  }

  void tick() {
    silentTicks++;
  }

  /// Whether nothing may be sent until the member answers.
  public boolean isPaused() {
    return state == ProgressState.SNAPSHOT || flowPaused;
  }

  /// Allows one more append after a heartbeat response, because the one that was not answered may
  /// be lost.
  public void unpause() {
    flowPaused = false;
  }

  /// Stops appends until the next response or heartbeat response (RAFT-66).
  public void pause() {
    flowPaused = true;
  }

  /// Whether an append is owed even if it carries no entries.
  public boolean emptyAppendDue() {
    return emptyAppendDue;
  }

  public void emptyAppendDue(boolean due) {
    emptyAppendDue = due;
  }

  /// Whether sending the commit index `committed` can raise that of the member: it is above the one
  /// that was sent last, and the member was sent entries above that one (RAFT-57).
  public boolean canRaiseCommit(long committed) {
    return committed > sentCommit && sentCommit < next - 1;
  }

  /// This commit index was sent to the member.
  public void sentCommit(long commit) {
    sentCommit = commit;
  }

  /// An append with `count` entries of `payloadBytes` was sent.
  public void sentEntries(int count, long payloadBytes) {
    switch (state) {
      case REPLICATE -> {
        if (count > 0) {
          next += count;
          inflights.add(next - 1, payloadBytes);
        }
        flowPaused = inflights.isFull();
      }
      case PROBE -> flowPaused |= count > 0;
      case SNAPSHOT ->
          throw new RaftInvariantViolation("append sent while a snapshot is under way");
    }
  }

  /// The member's log holds everything through `index`.
  ///
  /// @return whether `match` has advanced
  public boolean acknowledge(long index) {
    if (index <= match) {
      return false;
    }
    match = index;
    next = Math.max(next, index + 1);
    flowPaused = false;
    return true;
  }

  /// The member rejected an append after `rejected`; its log may match up to `hint` (RAFT-52).
  ///
  /// @return false when the rejection is stale and changes nothing
  public boolean reject(long rejected, long hint) {
    boolean stale =
        switch (state) {
          case REPLICATE -> rejected <= match;
          case PROBE -> rejected != next - 1;
          // The rejected append was sent before the snapshot, after which `next` is known.
          case SNAPSHOT -> true;
        };
    if (stale) {
      return false;
    }
    next =
        state == ProgressState.REPLICATE
            ? match + 1
            : Math.max(Math.min(rejected, hint + 1), match + 1);
    sentCommit = Math.min(sentCommit, next - 1);
    flowPaused = false;
    return true;
  }

  /// Probes from match + 1 on, or after the snapshot if one was being sent.
  public void transitionToProbe() {
    long resume = Math.max(match, pendingSnapshot) + 1;
    enter(ProgressState.PROBE);
    next = resume;
    sentCommit = Math.min(sentCommit, next - 1);
  }

  /// Probes from match + 1 on, because the snapshot could not be sent.
  public void transitionToProbeWithoutSnapshot() {
    pendingSnapshot = 0;
    transitionToProbe();
  }

  /// Sends appends from match + 1 on without waiting for answers.
  public void transitionToReplicate() {
    enter(ProgressState.REPLICATE);
    next = match + 1;
    sentCommit = Math.min(sentCommit, match);
  }

  /// Sends nothing until the snapshot of everything through `index` is installed or lost.
  public void transitionToSnapshot(long index) {
    enter(ProgressState.SNAPSHOT);
    pendingSnapshot = index;
    next = index + 1;
    sentCommit = index;
  }

  private void enter(ProgressState entered) {
    state = entered;
    flowPaused = false;
    pendingSnapshot = 0;
    inflights.clear();
  }

  /// Stops the member unless the invariants above hold.
  public void checkInvariants() {
    boolean snapshotFits =
        state == ProgressState.SNAPSHOT
            ? pendingSnapshot > 0 && next == Math.max(pendingSnapshot, match) + 1
            : pendingSnapshot == 0;
    boolean windowFits = state == ProgressState.REPLICATE || inflights.count() == 0;
    if (match >= next || !snapshotFits || !windowFits) {
      throw new RaftInvariantViolation(
          "progress of %x: match %d, next %d, %s, snapshot %d, in flight %d"
              .formatted(id, match, next, state, pendingSnapshot, inflights.count()));
    }
  }
}
