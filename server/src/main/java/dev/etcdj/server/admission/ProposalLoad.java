package dev.etcdj.server.admission;

/// What admission reads about the path from a proposal to its applied entry. Any thread.
public interface ProposalLoad {
  /// The number of this member's proposals that wait for their entry.
  int pending();

  /// The most proposals that can be pending.
  int capacity();

  /// How long the oldest pending proposal has waited; 0 if there is none. Visits all of them.
  long oldestWaitNanos();

  /// How many of this member's own proposals have been applied.
  long appliedProposals();

  /// The number of committed entries that wait for apply.
  long unappliedEntries();

  /// The recent mean time to apply one entry.
  long applyNanosPerEntry();

  /// The used part of the raft loop's proposal queue, from 0 to 1.
  double raftQueueUsage();
}
