package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.consensus.raftnode.ProposalListener;
import dev.etcdj.core.statemachine.apply.LocalProposals;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A request that waits for its Raft entry to be committed and applied. The wait ends when the
/// entry is applied, Raft drops the proposal, the timeout expires, the client cancels, or the
/// member stops. Only the thread that removes the proposal from [Waiters] may complete it, so the
/// callback runs at most once.
///
/// A proposal that ends without being applied drops its request and its callback, because it may
/// still be in the queue of the Raft loop.
public final class Proposal implements LocalProposals.PendingProposal, ProposalListener {
  private final Waiters waiters;

  // After the constructor, only the thread that removes the proposal from `waiters` uses these two.
  private @Nullable Command command;
  private ProposalCallback callback;

  final long startNanos;
  // The request ID. It is set before other threads can find this proposal in `waiters`.
  long id;
  // The only term in which Raft may accept this proposal, or 0 for any term. The field is set
  // before the proposal is passed to Raft.
  long onlyInTerm;

  // The encoded entry; empty for a membership change. The field is set before the entry is passed
  // to Raft. The apply loop receives the entry from Raft later, so it sees the value.
  byte[] data = NO_DATA;

  private static final byte[] NO_DATA = new byte[0];
  private static final long UNKNOWN = Long.MAX_VALUE;

  /// The term in which Raft accepted this proposal; 0 until then. It is `UNKNOWN` after a snapshot
  /// was installed that may include the entry.
  ///
  /// The Raft loop sets the term, and the apply loop reads it when it applies an entry of a later
  /// term. The field need not be volatile, because the Raft loop passes that entry to the apply
  /// loop only after it has set the field.
  private long term;

  // Set by abandon() on the thread of its caller, and read by the Raft loop.
  private volatile boolean abandoned;

  Proposal(Waiters waiters, @Nullable Command command, ProposalCallback callback, long startNanos) {
    this.waiters = waiters;
    this.command = command;
    this.callback = callback;
    this.startNanos = startNanos;
  }

  /// Stops waiting for the result. The entry may still be applied (KV-28). Thread-safe.
  public void cancel() {
    var _ = withdraw();
  }

  private boolean withdraw() {
    boolean removed = waiters.remove(this);
    if (removed) {
      forget();
    }
    return removed;
  }

  private void forget() {
    command = null;
    callback = _ -> {};
    data = NO_DATA;
  }

  /// Withdraws this proposal if Raft has not accepted it yet. If Raft has accepted it, the callback
  /// still receives the result, unlike after [#cancel].
  ///
  /// @return true if the proposal was withdrawn; the callback is then not called
  public boolean abandon() {
    abandoned = true;
    // This thread may read a stale 0 from `term`. That is harmless: the call then acts like
    // cancel(), and the entry may still be applied.
    return term == 0 && withdraw();
  }

  void refuse(EtcdException cause) {
    if (waiters.remove(this)) {
      ProposalCallback waiting = callback;
      forget();
      waiting.onProposalResult(new ApplyResult.Refused(cause));
    }
  }

  /// Fails the proposal with "raft proposal dropped" (KV-27).
  @Override
  public void dropped() {
    refuse(RpcError.PROPOSAL_DROPPED.exception());
  }

  @Override
  public boolean hasEnded() {
    return !waiters.contains(this);
  }

  /// Returns whether Raft may accept this proposal in `currentTerm`. If so, it also records
  /// `currentTerm` as the proposal's term, for [#isLostIn].
  ///
  /// Returns false if the proposal has already ended. A proposal that was abandoned, or is
  /// restricted to a different term, fails as dropped, and the result is also false.
  @Override
  public boolean mayProposeIn(long currentTerm) {
    if (hasEnded()) {
      return false;
    }
    if (abandoned || (onlyInTerm != 0 && currentTerm != onlyInTerm)) {
      dropped();
      return false;
    }
    term = currentTerm;
    return true;
  }

  /// Clears the recorded term, so that this proposal can be submitted to Raft again. Runs on the
  /// apply loop.
  void resetTerm() {
    term = 0;
  }

  /// Records that an installed snapshot may include this proposal's entry. The proposal must then
  /// never be resubmitted, because its request could be applied twice. Does nothing if Raft has not
  /// accepted the proposal yet. Runs on the apply loop.
  void outcomeUnknown() {
    if (term != 0) {
      term = UNKNOWN;
    }
  }

  /// Returns whether this proposal can never be committed, because Raft accepted it in a term
  /// before `appliedTerm` and its entry has not been applied. Runs on the apply loop.
  ///
  /// @param appliedTerm the term of the entry that was just applied
  boolean isLostIn(long appliedTerm) {
    return term != 0 && term < appliedTerm;
  }

  @Override
  public @Nullable Command commandOf(byte[] entryData) {
    // On the leader, `entryData` is the same array as `data`. On a follower it is a copy that came
    // from the leader, so the contents must be compared.
    return Arrays.equals(entryData, data) ? command : null;
  }

  @Override
  public long proposedNanos() {
    return startNanos;
  }

  @Override
  public Object callback() {
    return callback;
  }

  @Override
  public void done(ApplyResult result) {
    callback.onProposalResult(result);
  }
}
