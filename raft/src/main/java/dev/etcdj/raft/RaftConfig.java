package dev.etcdj.raft;

import dev.etcdj.raft.confchange.ConfChangeCodec;
import dev.etcdj.raft.log.LogReader;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.trace.TraceSink;
import java.util.function.IntUnaryOperator;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/// Settings of one node (RAFT-1, RAFT-2). Made by [#builder]; what is not set has the value that a
/// member of a cluster uses. The constructor refuses settings that are not usable.
///
/// @param id of this node
/// @param applied index that the application has applied before this start, 0 for none
/// @param environment what the node is connected to
/// @param candidacy who may lead before it
public record RaftConfig(
    long id,
    long applied,
    Environment environment,
    Timing timing,
    Limits limits,
    Options options,
    Lease lease,
    Candidacy candidacy) {

  /// What a node is connected to.
  ///
  /// @param log the durable part of the log
  /// @param randomInt gives a number in [0, n); the only source of randomness
  /// @param trace receives what the node does
  public record Environment(
      LogReader log, ConfChangeCodec confChangeCodec, IntUnaryOperator randomInt, TraceSink trace) {
    public Environment withTrace(TraceSink sink) {
      return new Environment(log, confChangeCodec, randomInt, sink);
    }
  }

  /// @param electionTicks shortest time without a leader after which a node campaigns (RAFT-30)
  /// @param heartbeatTicks time between two heartbeats of a leader
  public record Timing(int electionTicks, int heartbeatTicks) {}

  /// Sizes are encoded bytes; 0 stands for unlimited where it says so.
  ///
  /// @param maxSizePerMessage entries of one append; one entry is always sent
  /// @param maxCommittedSizePerReady committed entries that may be out for being applied; 0 stands
  ///     for `maxSizePerMessage`
  /// @param maxUncommittedSize payload that a leader has proposed and not applied; 0: unlimited
  /// @param maxInflightMessages appends to one follower that are not answered
  /// @param maxInflightBytes payload of those appends; 0: unlimited
  public record Limits(
      long maxSizePerMessage,
      long maxCommittedSizePerReady,
      long maxUncommittedSize,
      int maxInflightMessages,
      long maxInflightBytes) {
    /// Committed entries that may be out for being applied, at least 1.
    long maxApplyingBytes() {
      return Math.max(
          1, maxCommittedSizePerReady == 0 ? maxSizePerMessage : maxCommittedSizePerReady);
    }
  }

  /// Parts of the protocol that can be chosen.
  ///
  /// @param checkQuorum a leader without an active quorum steps down, and a node that hears its
  ///     leader refuses to vote (RAFT-41, RAFT-43)
  /// @param preVote a node asks whether it could win before it raises its term
  /// @param readRequestAcks a follower's read request is also its acknowledgement (ADR 35); not an
  ///     option of etcd's
  /// @param disableProposalForwarding a follower drops proposals
  /// @param stepDownOnRemoval a leader that is removed or demoted becomes a follower
  /// @param unansweredCommits a leader sends a commit index that goes with no entries as
  ///     [Message.CommitIndex] and not as an empty append; not an option of etcd's
  /// @param runoff of two that campaign at once, one tries again before its timeout; not an option
  ///     of etcd's
  public record Options(
      boolean checkQuorum,
      boolean preVote,
      boolean readRequestAcks,
      boolean disableProposalForwarding,
      boolean stepDownOnRemoval,
      boolean unansweredCommits,
      boolean runoff) {}

  /// What a node does in place of a campaign when its leader is silent. Neither is etcd's.
  ///
  /// @param forgetsSilentLeader a node that may not campaign forgets the leader
  /// @param yieldsTo whether the voter with that ID should lead rather than this node; see
  ///     `CampaignDelay`
  public record Candidacy(boolean forgetsSilentLeader, LongPredicate yieldsTo) {
    /// As in etcd.
    public static final Candidacy USUAL = new Candidacy(false, _ -> false);
  }

  /// Lease reads (ADR 36).
  ///
  /// @param nanoClock monotonic; it must keep running while the process is paused
  /// @param promiseNanos for how long after a heartbeat this node elects nobody; with 0 it makes no
  ///     promises and holds no lease
  /// @param startWaitNanos the longest promise that this node can have made before this start
  public record Lease(LongSupplier nanoClock, long promiseNanos, long startWaitNanos) {
    /// For a node that has never taken part in a lease.
    public static final Lease NONE = new Lease(() -> 0, 0, 0);

    boolean isEnabled() {
      return promiseNanos > 0;
    }
  }

  /// @throws IllegalArgumentException when the settings are not usable (RAFT-1)
  public RaftConfig {
    require(id != 0, "cannot use none as id");
    require(
        id != Message.LOCAL_APPEND_THREAD && id != Message.LOCAL_APPLY_THREAD,
        "cannot use local target as id");
    require(timing.heartbeatTicks() > 0, "heartbeat tick must be greater than 0");
    require(
        timing.electionTicks() > timing.heartbeatTicks(),
        "election tick must be greater than heartbeat tick");
    require(limits.maxInflightMessages() > 0, "max inflight messages must be greater than 0");
    require(
        limits.maxInflightBytes() == 0 || limits.maxInflightBytes() >= limits.maxSizePerMessage(),
        "max inflight bytes must be >= max message size");
    require(
        !lease.isEnabled() || options.checkQuorum(), "CheckQuorum must be enabled for lease reads");
  }

  private static void require(boolean usable, String otherwise) {
    if (!usable) {
      throw new IllegalArgumentException(otherwise);
    }
  }

  /// Starts with what every node needs.
  public static Builder builder(
      long id, LogReader log, ConfChangeCodec codec, IntUnaryOperator randomInt) {
    return new Builder(id, new Environment(log, codec, randomInt, TraceSink.NONE));
  }

  /// Collects the settings of one node.
  public static final class Builder {
    private final long id;
    private Environment environment;
    private long applied;
    private int electionTicks = 10;
    private int heartbeatTicks = 1;
    private long maxSizePerMessage = 1 << 20;
    private long maxCommittedSizePerReady;
    private long maxUncommittedSize;
    private int maxInflightMessages = 512;
    private long maxInflightBytes;
    private boolean checkQuorum = true;
    private boolean preVote = true;
    private boolean readRequestAcks = true;
    private Lease lease = Lease.NONE;
    private Candidacy candidacy = Candidacy.USUAL;
    private boolean disableProposalForwarding;
    private boolean stepDownOnRemoval;
    private boolean unansweredCommits = true;
    private boolean runoff = true;

    private Builder(long id, Environment environment) {
      this.id = id;
      this.environment = environment;
    }

    /// See [RaftConfig#applied].
    public Builder applied(long index) {
      applied = index;
      return this;
    }

    /// See [Environment#trace]; without it, events are dropped.
    public Builder trace(TraceSink sink) {
      environment = environment.withTrace(sink);
      return this;
    }

    /// See [Timing].
    public Builder timing(int electionTicks, int heartbeatTicks) {
      this.electionTicks = electionTicks;
      this.heartbeatTicks = heartbeatTicks;
      return this;
    }

    /// See [Limits#maxSizePerMessage].
    public Builder maxSizePerMessage(long bytes) {
      maxSizePerMessage = bytes;
      return this;
    }

    /// See [Limits#maxCommittedSizePerReady].
    public Builder maxCommittedSizePerReady(long bytes) {
      maxCommittedSizePerReady = bytes;
      return this;
    }

    /// See [Limits#maxUncommittedSize].
    public Builder maxUncommittedSize(long bytes) {
      maxUncommittedSize = bytes;
      return this;
    }

    /// See [Limits#maxInflightMessages] and [Limits#maxInflightBytes].
    public Builder maxInflight(int messages, long bytes) {
      maxInflightMessages = messages;
      maxInflightBytes = bytes;
      return this;
    }

    /// See [Options#checkQuorum].
    public Builder checkQuorum(boolean on) {
      checkQuorum = on;
      return this;
    }

    /// See [Options#preVote].
    public Builder preVote(boolean on) {
      preVote = on;
      return this;
    }

    /// See [Options#readRequestAcks].
    public Builder readRequestAcks(boolean on) {
      readRequestAcks = on;
      return this;
    }

    /// See [Lease]; without it, lease reads are off.
    public Builder lease(Lease settings) {
      lease = settings;
      return this;
    }

    /// See [Candidacy].
    public Builder candidacy(Candidacy settings) {
      candidacy = settings;
      return this;
    }

    /// See [Options#disableProposalForwarding].
    public Builder disableProposalForwarding(boolean on) {
      disableProposalForwarding = on;
      return this;
    }

    /// See [Options#stepDownOnRemoval].
    public Builder stepDownOnRemoval(boolean on) {
      stepDownOnRemoval = on;
      return this;
    }

    /// See [Options#runoff].
    public Builder runoff(boolean on) {
      runoff = on;
      return this;
    }

    /// See [Options#unansweredCommits].
    public Builder unansweredCommits(boolean on) {
      unansweredCommits = on;
      return this;
    }

    /// @throws IllegalArgumentException when the settings are not usable (RAFT-1)
    public RaftConfig build() {
      return new RaftConfig(
          id,
          applied,
          environment,
          new Timing(electionTicks, heartbeatTicks),
          new Limits(
              maxSizePerMessage,
              maxCommittedSizePerReady,
              maxUncommittedSize,
              maxInflightMessages,
              maxInflightBytes),
          new Options(
              checkQuorum,
              preVote,
              readRequestAcks,
              disableProposalForwarding,
              stepDownOnRemoval,
              unansweredCommits,
              runoff),
          lease,
          candidacy);
    }
  }
}
