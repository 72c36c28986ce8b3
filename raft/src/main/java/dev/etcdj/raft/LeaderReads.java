package dev.etcdj.raft;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.RaftLog;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.message.ReadConfirmation;
import dev.etcdj.raft.readindex.PendingReads;
import dev.etcdj.raft.tracker.ProgressTracker;
import java.util.ArrayDeque;

/// Linearizable reads on a leader (thesis §6.4): which commit index a read has to wait for, and
/// when the leader may say so. One object serves one term.
final class LeaderReads {
  /// Reads held until the first commit of the term; more are dropped, as without a leader.
  private static final int MAX_EARLY_READS = 4096;

  private final Raft raft;
  private final RaftLog log;
  private final long id;
  private final long term;
  private final ProgressTracker tracker;
  private final LeaderLease lease;
  private final PendingReads reads = new PendingReads();
  private final ArrayDeque<Message.ReadIndex> earlyReads = new ArrayDeque<>();

  LeaderReads(Raft raft, ProgressTracker tracker, LeaderLease lease) {
    this.raft = raft;
    this.log = raft.log;
    this.id = raft.id;
    this.term = raft.term();
    this.tracker = tracker;
    this.lease = lease;
  }

  /// A read came in.
  ///
  /// @return whether heartbeats must be sent for it
  boolean request(Message.ReadIndex request) {
    if (log.matches(log.committed(), term)) {
      return confirm(request);
    } else if (earlyReads.size() < MAX_EARLY_READS) {
      earlyReads.add(request);
    }
    return false;
  }

  /// The commit index has moved to an entry of this term. Before, the leader did not know what is
  /// committed (thesis §6.4), so reads had to wait (RAFT-71). That holds for a lone voter as well:
  /// what it has acknowledged before a restart may lie above the commit index that it had stored.
  ///
  /// @return whether heartbeats must be sent
  boolean releaseEarlyReads() {
    boolean heartbeatDue = false;
    while (!earlyReads.isEmpty()) {
      heartbeatDue |= confirm(earlyReads.remove());
    }
    return heartbeatDue;
  }

  private boolean confirm(Message.ReadIndex request) {
    if (raft.members().isOnlyVoter(id)) {
      answer(request, log.committed(), ReadConfirmation.SINGLE_VOTER);
    } else if (isQuorumWithSender(request)) {
      answer(request, log.committed(), ReadConfirmation.FOLLOWER);
    } else if (lease.holds()) {
      answer(request, log.committed(), ReadConfirmation.LEASE);
    } else if (!reads.isFull()) {
      reads.add(request, log.committed(), id);
      return true;
    }
    return false;
  }

  /// A request that states this term proves what its sender's heartbeat response would prove, but
  /// only for its own read (ADR 35).
  private boolean isQuorumWithSender(Message.ReadIndex request) {
    return request.ackTerm() == term && tracker.isQuorum(id, request.from());
  }

  /// Context of the heartbeats that confirm every read that waits; empty when none does.
  Bytes heartbeatContext() {
    return reads.context();
  }

  /// A member answered a heartbeat. Answers the reads that a quorum has confirmed by that.
  void heartbeatAnswered(Message.HeartbeatResponse response) {
    if (!response.context().isEmpty()) {
      reads.confirm(response.from(), response.context(), tracker, this::answerByQuorum);
    }
  }

  private void answerByQuorum(Message.ReadIndex request, long index) {
    answer(request, index, ReadConfirmation.QUORUM);
  }

  private void answer(Message.ReadIndex request, long index, ReadConfirmation how) {
    if (request.from() == 0 || request.from() == id) {
      raft.outbox.add(new ReadState(index, request.context(), how));
    } else {
      raft.outbox.send(
          new Message.ReadIndexResponse(id, request.from(), term, index, request.context(), how));
    }
  }
}
