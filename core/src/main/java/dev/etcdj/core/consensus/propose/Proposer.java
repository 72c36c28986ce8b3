package dev.etcdj.core.consensus.propose;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.wire.Commands;
import dev.etcdj.core.statemachine.wire.EntryEncoder;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Submits requests to Raft, and passes the result of each request to its callback. Thread-safe,
/// and never blocks.
///
/// A client's request has already passed admission control when it reaches this class. In addition,
/// [Waiters] and Raft's proposal queue are bounded: if either is full, the request fails with `too
/// many requests` and is not proposed.
public final class Proposer {
  /// @param maxRequestBytes the maximum size of the entry for a client's request (KV-118)
  /// @param timeoutNanos how long a proposal waits for its result (KV-25)
  public record Limits(int maxRequestBytes, long timeoutNanos, long electionTimeoutNanos) {}

  static final long SWEEP_NANOS = 200_000_000L;

  private final Limits limits;
  private final RaftHandle raft;
  private final Membership membership;
  private final Waiters waiters;
  private final LeaderHistory history;
  private final Connections connections;
  private final LongSupplier nanoClock;

  private final LongAdder failed = new LongAdder();
  // Written by refuseNew(), read by every proposing thread.
  private volatile boolean stopped;

  public Proposer(
      Limits limits,
      RaftHandle raft,
      Membership membership,
      Waiters waiters,
      LeaderHistory history,
      Connections connections,
      LongSupplier nanoClock) {
    this.limits = limits;
    this.raft = raft;
    this.membership = membership;
    this.waiters = waiters;

    this.history = history;
    this.connections = connections;
    this.nanoClock = nanoClock;
  }

  /// Schedules the periodic task that times out proposals.
  public void start(Timers timers) {
    timers.every(SWEEP_NANOS, this::expire);
  }

  /// Proposes a client's request.
  ///
  /// @param command the command that `body` decodes to, or null to decode it when the entry is
  ///     applied
  /// @param field the request's field number in `InternalRaftRequest`
  /// @param principal the caller, whose permissions are checked when the entry is applied
  public Proposal propose(
      @Nullable Command command,
      int field,
      MessageLite body,
      AuthInfo principal,
      ProposalCallback callback) {
    return propose(command, field, body, principal, 0, limits.maxRequestBytes(), callback);
  }

  /// Proposes a request that this member has decided on as the leader of `term`, such as the
  /// revocation of an expired lease. The proposal is dropped if another term begins before the
  /// entry is in the log, because the next leader may have newer information. For example, the next
  /// leader may have renewed the lease.
  public Proposal proposeAsLeader(
      int field, MessageLite body, AuthInfo principal, long term, ProposalCallback callback) {
    return propose(null, field, body, principal, term, Integer.MAX_VALUE, callback);
  }

  private Proposal propose(
      @Nullable Command command,
      int field,
      MessageLite body,
      AuthInfo principal,
      long onlyInTerm,
      int maxBytes,
      ProposalCallback callback) {
    Proposal proposal = new Proposal(waiters, command, callback, nanoClock.getAsLong());
    proposal.onlyInTerm = onlyInTerm;
    EtcdException refusal = register(proposal);
    if (refusal != null) {
      return refused(proposal, refusal, callback);
    }
    byte[] data = EntryEncoder.encode(field, body, proposal.id, principal);
    proposal.data = data;
    if (data.length > maxBytes) {
      proposal.refuse(RpcError.REQUEST_TOO_LARGE.exception());
    } else if (!raft.propose(Bytes.wrap(data), proposal)) {
      failed.increment();
      proposal.refuse(RefusalReason.RAFT_QUEUE.exception());
    }
    return proposal;
  }

  /// Proposes a request that comes from this member itself, and therefore carries no user name.
  public Proposal propose(int field, MessageLite request, ProposalCallback callback) {
    return propose(null, field, request, AuthInfo.NONE, 0, Integer.MAX_VALUE, callback);
  }

  /// Proposes a membership change.
  ///
  /// @param change builds the change for the given request ID
  public Proposal proposeConfChange(LongFunction<ConfChange> change, ProposalCallback callback) {
    Proposal proposal = new Proposal(waiters, null, callback, nanoClock.getAsLong());
    EtcdException refusal = register(proposal);
    if (refusal != null) {
      return refused(proposal, refusal, callback);
    }
    if (!raft.proposeConfChange(change.apply(proposal.id), proposal)) {
      failed.increment();
      proposal.refuse(RefusalReason.RAFT_QUEUE.exception());
    }
    return proposal;
  }

  /// Resubmits the proposals that were lost in a leader change. Runs on the apply loop, after the
  /// first entry of `term` has been applied.
  ///
  /// A proposal that Raft accepted in an earlier term can only have an entry of that earlier term,
  /// and all committed entries of earlier terms precede the first entry of `term`. So if the
  /// proposal is still waiting, its entry will never be applied. Proposing it again is therefore
  /// safe, and the client gets a result instead of a timeout.
  public void termBegan(long term) {
    waiters.forEach(
        proposal -> {
          if (proposal.isLostIn(term)) {
            proposeAgain(proposal);
          }
        });
  }

  /// Resubmits a proposal to Raft. A membership change fails as dropped instead, because the
  /// membership may have changed in the meantime. The client then decides whether to retry.
  private void proposeAgain(Proposal proposal) {
    proposal.resetTerm();
    byte[] data = proposal.data;
    if (data.length == 0) {
      proposal.dropped();
    } else if (!raft.propose(Bytes.wrap(data), proposal)) {
      failed.increment();
      proposal.refuse(RefusalReason.RAFT_QUEUE.exception());
    }
  }

  /// Proposes the NOSPACE alarm for this member (KV-120, KV-122). Runs `then` when the proposal has
  /// ended, whether it succeeded or failed.
  public void raiseNoSpace(Runnable then) {
    AlarmRequest request = Commands.activateNoSpace(membership.self());
    var _ = propose(InternalRaftRequest.ALARM_FIELD_NUMBER, request, _ -> then.run());
  }

  private Proposal refused(Proposal proposal, EtcdException cause, ProposalCallback callback) {
    callback.onProposalResult(new ApplyResult.Refused(cause));
    return proposal;
  }

  /// Returns whether the member is stopping and refuses new proposals.
  public boolean isStopped() {
    return stopped;
  }

  private @Nullable EtcdException register(Proposal proposal) {
    if (stopped) {
      return RpcError.STOPPED.exception();
    }
    if (!waiters.register(proposal)) {
      return RefusalReason.PROPOSAL_BACKLOG.exception();
    }
    // Check again: a concurrent stop() may have failed all waiting proposals just before this
    // proposal was registered, and so missed it.
    if (stopped && waiters.remove(proposal)) {
      return RpcError.STOPPED.exception();
    }
    return null;
  }

  /// Fails the proposals that have timed out. Runs every [#SWEEP_NANOS].
  void expire() {
    long now = nanoClock.getAsLong();
    waiters.forEach(
        proposal -> {
          if (now - proposal.startNanos >= limits.timeoutNanos()) {
            failed.increment();
            proposal.refuse(timeoutError(proposal.startNanos).exception());
          }
        });
  }

  /// Returns whether this member knew a leader within the last election timeout. Thread-safe.
  public boolean knewLeaderRecently() {
    return history.knewLeaderWithin(limits.electionTimeoutNanos());
  }

  /// Returns whether this member and the voters that are connected to it form a quorum.
  public boolean quorumIsConnected() {
    return connectedQuorumSince(nanoClock.getAsLong());
  }

  private RpcError timeoutError(long startNanos) {
    if (history.leaderlessSince(startNanos)) {
      return RpcError.CONTEXT_DEADLINE_EXCEEDED;
    }
    if (history.startedBeforeElection(startNanos, 2 * limits.electionTimeoutNanos())) {
      return RpcError.TIMEOUT_DUE_TO_LEADER_FAIL;
    }
    RaftView view = raft.view();
    boolean connectionLost =
        view.isLeader()
            ? !connectedQuorumSince(startNanos)
            : view.hasLeader() && !connectedSince(view.leader(), startNanos);
    return connectionLost ? RpcError.TIMEOUT_DUE_TO_CONNECTION_LOST : RpcError.TIMEOUT;
  }

  private boolean connectedQuorumSince(long startNanos) {
    int voters = 0;
    int connected = 0;
    for (Member member : membership.members()) {
      if (!member.learner()) {
        voters++;
        if (member.id() == membership.self() || connectedSince(member.id(), startNanos)) {
          connected++;
        }
      }
    }
    return connected > voters / 2;
  }

  private boolean connectedSince(long id, long startNanos) {
    long since = connections.activeSince(id);
    return since != 0 && since - startNanos <= 0;
  }

  /// Refuses all new proposals. Pending proposals may still get their results.
  public void refuseNew() {
    stopped = true;
  }

  /// Refuses all new proposals, and fails the pending ones with `ErrStopped` (MAINT-82).
  public void stop() {
    refuseNew();
    waiters.forEach(proposal -> proposal.refuse(RpcError.STOPPED.exception()));
  }

  /// Returns the number of this member's proposals that are waiting for their entries to be
  /// applied.
  public int pending() {
    return waiters.count();
  }

  /// Returns the recent mean time to apply one entry.
  public long applyNanosPerEntry() {
    return waiters.applyNanosPerEntry();
  }

  /// Returns the number of proposals that timed out or found Raft's queue full, for metrics.
  public long failedTotal() {
    return failed.sum();
  }
}
