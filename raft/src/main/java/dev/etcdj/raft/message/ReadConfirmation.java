package dev.etcdj.raft.message;

/// How a leader made sure that it had no successor when a read began.
public enum ReadConfirmation {
  /// A quorum responded to heartbeats (RAFT-72).
  QUORUM,
  /// The leader and the follower that asked are a quorum (ADR 35).
  FOLLOWER,
  /// The leader held a lease (ADR 36).
  LEASE,
  /// The leader is the only voter (RAFT-70).
  SINGLE_VOTER
}
