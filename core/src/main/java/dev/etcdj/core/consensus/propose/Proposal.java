package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.consensus.raftnode.ProposalListener;
import dev.etcdj.core.statemachine.apply.LocalProposals;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A request that waits for its entry to be committed and applied. It ends when the entry is
/// applied, the deadline passes, the client cancels, or the member stops. Only the thread that
/// removes it from [Waiters] may complete it, so it completes at most once.
public final class Proposal implements LocalProposals.PendingProposal, ProposalListener {
  private final Waiters waiters;
  private final @Nullable Command command;
  private final ProposalCallback callback;
  final long startNanos;
  // Set before other threads can find the proposal in the waiters.
  long id;
  // The only term in which it may be proposed, or 0 for any term. Set before Raft receives it.
  long onlyInTerm;

  // Set before Raft receives the entry. The apply loop gets the entry from Raft, so it sees this.
  byte[] data = NO_DATA;

  private static final byte[] NO_DATA = new byte[0];
  private static final long UNKNOWN = Long.MAX_VALUE;

  /// The term in which Raft accepted this proposal; 0 until then, and `UNKNOWN` once its outcome
  /// cannot be determined. The Raft loop writes it and the apply loop reads it. It need not be
  /// volatile, because the Raft loop passes on the entries of a later term only after this write.
  private long term;

  // Written by the caller, read by the Raft loop.
  private volatile boolean abandoned;

  Proposal(Waiters waiters, @Nullable Command command, ProposalCallback callback, long startNanos) {
    this.waiters = waiters;
    this.command = command;
    this.callback = callback;
    this.startNanos = startNanos;
  }

  /// Stops waiting for the result. The entry may still be applied (KV-28). Thread-safe.
  public void cancel() {
    waiters.remove(this);
  }

  /// Like [#cancel], but if Raft has already accepted the proposal, the callback still receives the
  /// result.
  ///
  /// @return true if Raft had not accepted the proposal; the callback is then not called
  public boolean abandon() {
    abandoned = true;
    // A stale read of `term` is harmless: the caller only stops waiting early.
    return term == 0 && waiters.remove(this);
  }

  void refuse(EtcdException cause) {
    if (waiters.remove(this)) {
      callback.done(new ApplyResult.Refused(cause));
    }
  }

  /// Fails the proposal with "raft proposal dropped" (KV-27).
  @Override
  public void dropped() {
    refuse(RpcError.PROPOSAL_DROPPED.exception());
  }

  @Override
  public boolean mayProposeIn(long present) {
    if (!waiters.contains(this)) {
      return false;
    }
    if (abandoned || (onlyInTerm != 0 && present != onlyInTerm)) {
      dropped();
      return false;
    }
    term = present;
    return true;
  }

  /// Clears the term before the proposal is submitted to Raft again. Runs on the apply loop.
  void resetTerm() {
    term = 0;
  }

  /// Records that a snapshot may have covered the entry, so this member cannot know whether it was
  /// applied. Runs on the apply loop.
  void outcomeUnknown() {
    if (term != 0) {
      term = UNKNOWN;
    }
  }

  /// Returns whether this proposal can never be committed, given that an entry of term `begun` has
  /// been applied and this proposal's entry has not. Runs on the apply loop.
  boolean isLostIn(long begun) {
    return term != 0 && term < begun;
  }

  @Override
  public @Nullable Command commandOf(byte[] entryData) {
    // On the leader this is the same array. On a follower it is a copy that the leader sent back.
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
    callback.done(result);
  }
}
