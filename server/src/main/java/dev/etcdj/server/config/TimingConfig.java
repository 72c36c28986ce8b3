package dev.etcdj.server.config;

import java.util.concurrent.TimeUnit;

/// Heartbeats, elections, who should lead, and how long other things may take.
///
/// @param preVote a member asks before an election whether it could win
/// @param initialElectionTickAdvance most of the first election wait is skipped (RAFT-112)
/// @param leaderPriority from 0 to 100; leadership goes to the member with the highest
/// @param leaderFsyncLimitNanos a leader hands over when the p99 of its syncs stays above it; 0 for
///     never
/// @param watchProgressNotifyNanos pause between progress notifications to quiet watchers
/// @param leaseCheckpointNanos longest pause between two checkpoints of a lease, if there are any
///     (LEASE-81)
/// @param downgradeCheckNanos pause between looks whether a downgrade has ended
/// @param peerReadNanos silence after which a connection of a peer's is closed, at least 5 s
/// @param peerWriteNanos how long a peer may take nothing, at least 5 s
/// @param slowApplyNanos an entry that takes longer to apply is logged
/// @param slowRequestNanos a request that takes longer is logged
/// @param leaseRead the member takes part in lease reads, as the leader and as a voter
public record TimingConfig(
    int heartbeatMillis,
    int electionMillis,
    boolean preVote,
    boolean initialElectionTickAdvance,
    int leaderPriority,
    long leaderFsyncLimitNanos,
    long watchProgressNotifyNanos,
    long leaseCheckpointNanos,
    long downgradeCheckNanos,
    long peerReadNanos,
    long peerWriteNanos,
    long slowApplyNanos,
    long slowRequestNanos,
    boolean leaseRead) {
  /// Of a member that was given none, and of each member of etcd.
  public static final int DEFAULT_LEADER_PRIORITY = 50;

  /// Settings without lease reads.
  public TimingConfig(
      int heartbeatMillis,
      int electionMillis,
      boolean preVote,
      boolean initialElectionTickAdvance,
      int leaderPriority,
      long leaderFsyncLimitNanos,
      long watchProgressNotifyNanos,
      long leaseCheckpointNanos,
      long downgradeCheckNanos,
      long peerReadNanos,
      long peerWriteNanos,
      long slowApplyNanos,
      long slowRequestNanos) {
    this(
        heartbeatMillis,
        electionMillis,
        preVote,
        initialElectionTickAdvance,
        leaderPriority,
        leaderFsyncLimitNanos,
        watchProgressNotifyNanos,
        leaseCheckpointNanos,
        downgradeCheckNanos,
        peerReadNanos,
        peerWriteNanos,
        slowApplyNanos,
        slowRequestNanos,
        false);
  }

  /// Ticks of an election timeout; a tick is one heartbeat interval (RAFT-110).
  public int electionTicks() {
    return electionMillis / heartbeatMillis;
  }

  public long heartbeatNanos() {
    return TimeUnit.MILLISECONDS.toNanos(heartbeatMillis);
  }

  public long electionNanos() {
    return TimeUnit.MILLISECONDS.toNanos(electionMillis);
  }

  /// 5 s and two election timeouts (RAFT-140).
  public long requestTimeoutNanos() {
    return TimeUnit.MILLISECONDS.toNanos(5_000L + 2L * electionMillis);
  }

  /// Defaults: 100 ms, 1 s, pre-vote and the skip on, priority 50, 250 ms, 10 min, 5 min, 5 s three
  /// times, 100 ms and 300 ms.
  public static final class Builder {
    private static final long LEAST_PEER_NANOS = TimeUnit.SECONDS.toNanos(5);

    private int heartbeatMillis = 100;
    private int electionMillis = 1_000;
    private boolean preVote = true;
    private boolean leaseRead;
    private boolean initialElectionTickAdvance = true;
    private int leaderPriority = DEFAULT_LEADER_PRIORITY;
    private long leaderFsyncLimitNanos = TimeUnit.MILLISECONDS.toNanos(250);
    private long watchProgressNotifyNanos = TimeUnit.MINUTES.toNanos(10);
    private long leaseCheckpointNanos = TimeUnit.MINUTES.toNanos(5);
    private long downgradeCheckNanos = TimeUnit.SECONDS.toNanos(5);
    private long peerReadNanos = LEAST_PEER_NANOS;
    private long peerWriteNanos = LEAST_PEER_NANOS;
    private long slowApplyNanos = TimeUnit.MILLISECONDS.toNanos(100);
    private long slowRequestNanos = TimeUnit.MILLISECONDS.toNanos(300);

    Builder() {}

    public Builder heartbeatMillis(int value) {
      heartbeatMillis = value;
      return this;
    }

    /// At least five heartbeats, at most 50 s.
    public Builder electionMillis(int value) {
      electionMillis = value;
      return this;
    }

    public Builder preVote(boolean value) {
      preVote = value;
      return this;
    }

    /// As `--enable-lease-read`; off by default.
    public Builder leaseRead(boolean value) {
      leaseRead = value;
      return this;
    }

    public Builder initialElectionTickAdvance(boolean value) {
      initialElectionTickAdvance = value;
      return this;
    }

    /// From 0 to 100.
    public Builder leaderPriority(int value) {
      leaderPriority = value;
      return this;
    }

    /// 0 for no limit.
    public Builder leaderFsyncLimitNanos(long value) {
      leaderFsyncLimitNanos = value;
      return this;
    }

    /// 0 for the default.
    public Builder watchProgressNotifyNanos(long value) {
      watchProgressNotifyNanos = value == 0 ? TimeUnit.MINUTES.toNanos(10) : value;
      return this;
    }

    public Builder leaseCheckpointNanos(long value) {
      leaseCheckpointNanos = value;
      return this;
    }

    public Builder downgradeCheckNanos(long value) {
      downgradeCheckNanos = value;
      return this;
    }

    /// Less than 5 s is 5 s.
    public Builder peerReadNanos(long value) {
      peerReadNanos = Math.max(value, LEAST_PEER_NANOS);
      return this;
    }

    /// Less than 5 s is 5 s.
    public Builder peerWriteNanos(long value) {
      peerWriteNanos = Math.max(value, LEAST_PEER_NANOS);
      return this;
    }

    public Builder slowApplyNanos(long value) {
      slowApplyNanos = value;
      return this;
    }

    public Builder slowRequestNanos(long value) {
      slowRequestNanos = value;
      return this;
    }

    TimingConfig build() throws ConfigException {
      ConfigException.require(
          heartbeatMillis > 0,
          () -> "--heartbeat-interval must be >0 (set to %dms)".formatted(heartbeatMillis));
      ConfigException.require(
          electionMillis > 0,
          () -> "--election-timeout must be >0 (set to %dms)".formatted(electionMillis));
      ConfigException.require(
          electionMillis >= 5L * heartbeatMillis,
          () ->
              "--election-timeout[%dms] should be at least as 5 times as --heartbeat-interval[%dms]"
                  .formatted(electionMillis, heartbeatMillis));
      ConfigException.require(
          electionMillis <= 50_000,
          () ->
              "--election-timeout[%dms] is too long, and should be set less than 50000ms"
                  .formatted(electionMillis));
      ConfigException.require(
          leaderPriority >= 0 && leaderPriority <= 100,
          () -> "--leader-priority must be from 0 to 100 (set to %d)".formatted(leaderPriority));
      ConfigException.require(
          leaderFsyncLimitNanos >= 0, () -> "--leader-fsync-limit must not be negative");
      return new TimingConfig(
          heartbeatMillis,
          electionMillis,
          preVote,
          initialElectionTickAdvance,
          leaderPriority,
          leaderFsyncLimitNanos,
          watchProgressNotifyNanos,
          leaseCheckpointNanos,
          downgradeCheckNanos,
          peerReadNanos,
          peerWriteNanos,
          slowApplyNanos,
          slowRequestNanos,
          leaseRead);
    }
  }
}
