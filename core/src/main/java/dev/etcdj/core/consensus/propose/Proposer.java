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

/// Hands requests to raft and their results back. Any thread; nothing here blocks.
///
/// Admission decides whether a client's request gets here. The waiters and raft's queue are bounded
/// as well: when one is full, the result is `too many requests` and nothing is proposed.
public final class Proposer {
  /// @param maxRequestBytes most bytes of an encoded entry (KV-118)
  /// @param timeoutNanos how long a proposal waits (KV-25)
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

  /// Begins to expire proposals from `timers`.
  public void start(Timers timers) {
    timers.every(SWEEP_NANOS, this::expire);
  }

  /// Proposes a request whose wire form is at hand.
  ///
  /// @param command what `body` says, or null to have it decoded at apply
  /// @param field its field in `InternalRaftRequest`
  /// @param who asks; apply checks his permissions again
  public Proposal propose(
      @Nullable Command command, int field, byte[] body, AuthInfo who, ProposalCallback callback) {
    return propose(command, field, body, who, 0, callback);
  }

  /// Proposes what this member decides as the leader of `term`. It is dropped if another term
  /// begins before it is in the log: the next leader may know better, as of a lease that was
  /// renewed since.
  public Proposal proposeAsLeader(
      Command command, int field, byte[] body, AuthInfo who, long term, ProposalCallback callback) {
    return propose(command, field, body, who, term, callback);
  }

  private Proposal propose(
      @Nullable Command command,
      int field,
      byte[] body,
      AuthInfo who,
      long onlyInTerm,
      ProposalCallback callback) {
    Proposal proposal = new Proposal(waiters, command, callback, nanoClock.getAsLong());
    proposal.onlyInTerm = onlyInTerm;
    EtcdException refusal = register(proposal);
    if (refusal != null) {
      return refused(proposal, refusal, callback);
    }
    byte[] data = EntryEncoder.encode(field, body, proposal.id, who);
    proposal.data = data;
    if (data.length > limits.maxRequestBytes()) {
      proposal.refuse(RpcError.REQUEST_TOO_LARGE.exception());
    } else if (!raft.propose(Bytes.wrap(data), proposal)) {
      failed.increment();
      proposal.refuse(RefusalReason.RAFT_QUEUE.exception());
    }
    return proposal;
  }

  /// Proposes a request that the member makes itself, on behalf of nobody.
  public Proposal propose(int field, MessageLite request, ProposalCallback callback) {
    return propose(null, field, request.toByteArray(), AuthInfo.NONE, callback);
  }

  /// Proposes a change of the members.
  ///
  /// @param change makes the change that carries the given request id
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

  /// A leader's first entry of `term` is applied. What was proposed in an earlier term and is not
  /// applied by now never will be: only that term's leader could append it, and its entry would
  /// have to come before this one. So it is safe to propose it again, at once instead of having the
  /// client wait for the time limit and wonder. Apply loop.
  public void termBegan(long term) {
    waiters.forEach(
        proposal -> {
          if (proposal.isLostIn(term)) {
            proposeAgain(proposal);
          }
        });
  }

  /// A change of the members is left to who wants it: others may have changed them meanwhile.
  private void proposeAgain(Proposal proposal) {
    proposal.again();
    if (proposal.data.length == 0) {
      proposal.dropped();
    } else if (!raft.propose(Bytes.wrap(proposal.data), proposal)) {
      failed.increment();
      proposal.refuse(RefusalReason.RAFT_QUEUE.exception());
    }
  }

  /// Raises NOSPACE for this member (KV-120, KV-122), then runs `then`, whatever came of it.
  public void raiseNoSpace(Runnable then) {
    AlarmRequest request = Commands.activateNoSpace(membership.self());
    var _ = propose(InternalRaftRequest.ALARM_FIELD_NUMBER, request, _ -> then.run());
  }

  private Proposal refused(Proposal proposal, EtcdException why, ProposalCallback callback) {
    callback.done(new ApplyResult.Refused(why));
    return proposal;
  }

  /// Whether the member is stopping, so that nothing is proposed any more.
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
    // stop() may have swept before the registration above.
    if (stopped && waiters.remove(proposal)) {
      return RpcError.STOPPED.exception();
    }
    return null;
  }

  /// Answers what has waited too long. Every [#SWEEP_NANOS].
  void expire() {
    long now = nanoClock.getAsLong();
    waiters.forEach(
        proposal -> {
          if (now - proposal.startNanos >= limits.timeoutNanos()) {
            failed.increment();
            proposal.refuse(timeoutOf(proposal.startNanos).exception());
          }
        });
  }

  /// Whether this member knew a leader within the last election timeout. Any thread.
  public boolean knewLeaderRecently() {
    return history.knewLeaderWithin(limits.electionTimeoutNanos());
  }

  private RpcError timeoutOf(long startNanos) {
    if (history.leaderlessSince(startNanos)) {
      return RpcError.CONTEXT_DEADLINE_EXCEEDED;
    }
    if (history.startedBeforeElection(startNanos, 2 * limits.electionTimeoutNanos())) {
      return RpcError.TIMEOUT_DUE_TO_LEADER_FAIL;
    }
    RaftView view = raft.view();
    boolean lost =
        view.isLeader()
            ? !connectedQuorumSince(startNanos)
            : view.hasLeader() && !connectedSince(view.leader(), startNanos);
    return lost ? RpcError.TIMEOUT_DUE_TO_CONNECTION_LOST : RpcError.TIMEOUT;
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

  /// Refuses everything from now on. What has been proposed may still get its result.
  public void refuseNew() {
    stopped = true;
  }

  /// Refuses everything from now on and whatever waits (ErrStopped, MAINT-82).
  public void stop() {
    refuseNew();
    waiters.forEach(proposal -> proposal.refuse(RpcError.STOPPED.exception()));
  }

  /// The number of this member's proposals that wait for their entry.
  public int pending() {
    return waiters.count();
  }

  /// The recent mean time to apply one entry.
  public long applyNanosPerEntry() {
    return waiters.applyNanosPerEntry();
  }

  /// Proposals that timed out or found raft's inbox full, for metrics.
  public long failedTotal() {
    return failed.sum();
  }
}
