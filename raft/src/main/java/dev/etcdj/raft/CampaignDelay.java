package dev.etcdj.raft;

import dev.etcdj.raft.quorum.IdSet;

/// Keeps a tie-breaker from campaigning while a preferred voter can still win. It only delays
/// campaigns, by at most one election timeout, so no promise of Raft depends on it.
final class CampaignDelay {
  private final Raft raft;

  /// The voters that are not waited for, because their log is behind.
  private IdSet passedOver = IdSet.EMPTY;

  private long lastLeader;

  /// The ticks since the first campaign was held back; -1 before that.
  private int delayedTicks = -1;

  CampaignDelay(Raft raft) {
    this.raft = raft;
  }

  /// A leader is known, so the next election begins with no history.
  void leaderKnown(long leader) {
    lastLeader = leader;
    passedOver = IdSet.EMPTY;
    delayedTicks = -1;
  }

  void tick() {
    if (delayedTicks >= 0 && !isOver()) {
      delayedTicks++;
    }
  }

  /// Whether a campaign that is due must wait.
  boolean holdsBack() {
    if (isOver() || !hasPreferredVoter()) {
      return false;
    }
    delayedTicks = Math.max(0, delayedTicks);
    return true;
  }

  /// This node's log is ahead of that of `candidate`, which may therefore be unable to win.
  void refused(long candidate) {
    if (isPreferred(candidate)) {
      passedOver = passedOver.with(candidate);
      if (!hasPreferredVoter()) {
        raft.timer.hasten();
      }
    }
  }

  private boolean isOver() {
    return delayedTicks >= raft.config.timing().electionTicks();
  }

  private boolean hasPreferredVoter() {
    return raft.members().voters().toList().stream().anyMatch(this::isPreferred);
  }

  private boolean isPreferred(long id) {
    return id != raft.id
        && id != lastLeader
        && !passedOver.contains(id)
        && raft.config.candidacy().yieldsTo().test(id);
  }
}
