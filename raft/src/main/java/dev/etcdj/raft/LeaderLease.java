package dev.etcdj.raft;

import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.quorum.AckedIndexes;
import dev.etcdj.raft.tracker.ProgressTracker;
import java.util.HashMap;
import java.util.Map;

/// The time during which a leader can have no successor, because each member of a quorum has made a
/// [VotePromise] (thesis §6.4.1, ADR 36). One object serves one term.
///
/// Times are nanoseconds since the term began, counted from 1.
final class LeaderLease {
  /// The share of a promise that the leader relies on. If its clock is 10% slow and the voter's is
  /// 10% fast, the promise ends after 81.8%.
  private static final int TRUSTED_PERCENT = 80;

  private final Raft raft;
  private final RaftConfig.Lease config;
  private final ProgressTracker tracker;
  private final long originNanos;
  private final Map<Long, Long> promisedUntil = new HashMap<>();
  private final AckedIndexes promiseEnds = this::promiseEnd;

  /// The index of the last entry that may be a configuration change.
  private long suspendedThroughIndex;

  private boolean revoked;

  LeaderLease(Raft raft, ProgressTracker tracker) {
    this.raft = raft;
    this.config = raft.config.lease();
    this.tracker = tracker;
    this.originNanos = config.nanoClock().getAsLong() - 1;
  }

  /// Returns the time for heartbeats that are about to be sent, or 0 if promises are of no use.
  long heartbeatNanos() {
    return isAllowed() ? now() : 0;
  }

  /// Counts a promise from the sending of the heartbeat. The response may have waited for any
  /// length of time, in the network or while this process was paused.
  void heartbeatAnswered(Message.HeartbeatResponse response) {
    if (response.promiseNanos() > 0 && response.sentNanos() > 0) {
      long trustedNanos = response.promiseNanos() / 100 * TRUSTED_PERCENT;
      promisedUntil.merge(response.from(), response.sentNanos() + trustedNanos, Math::max);
    }
  }

  /// Ends the lease for the rest of the term.
  void revoke() {
    revoked = true;
  }

  /// Suspends the lease until a configuration change at or before `index` is applied. Another node
  /// may apply it first and be the only voter then, which campaigns despite its promise.
  void suspendThrough(long index) {
    suspendedThroughIndex = index;
  }

  /// Whether the lease holds at this moment.
  boolean holds() {
    return isAllowed()
        && raft.log.applied() >= suspendedThroughIndex
        && now() < tracker.committed(promiseEnds);
  }

  private boolean isAllowed() {
    return config.isEnabled() && !revoked && raft.members().isVoter(raft.id);
  }

  /// The leader needs no promise of its own, because it steps down before it votes.
  private long promiseEnd(long voter) {
    return voter == raft.id ? Long.MAX_VALUE : promisedUntil.getOrDefault(voter, 0L);
  }

  private long now() {
    return config.nanoClock().getAsLong() - originNanos;
  }
}
