package dev.etcdj.core.consensus.propose;

import dev.etcdj.core.consensus.raftnode.ProposalListener;
import dev.etcdj.core.statemachine.apply.LocalProposals;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// One request on its way through raft. Whoever takes it out of [Waiters] answers it, so it is
/// answered once, whatever comes first: its entry, its deadline, the client's cancel, the stop.
public final class Proposal implements LocalProposals.Taken, ProposalListener {
  private final Waiters waiters;
  private final @Nullable Command command;
  private final ProposalCallback callback;
  final long startNanos;
  // Set before the proposal becomes visible in the waiters.
  long id;
  // 0 for any; else the only term in which it is right. Set before the proposal is handed to raft.
  long onlyInTerm;

  // Set before the entry is handed to raft, from where the apply loop gets the entry.
  byte[] data = NO_DATA;

  private static final byte[] NO_DATA = new byte[0];
  private static final long UNKNOWN = Long.MAX_VALUE;

  /// In which raft was given it, 0 before, `UNKNOWN` once nobody can tell any more. Written by the
  /// raft loop, read by the apply loop: entries of a later term come from one to the other after
  /// what was written in this term.
  private long term;

  // Written by the caller, read by the raft loop.
  private volatile boolean abandoned;

  Proposal(Waiters waiters, @Nullable Command command, ProposalCallback callback, long startNanos) {
    this.waiters = waiters;
    this.command = command;
    this.callback = callback;
    this.startNanos = startNanos;
  }

  /// Nobody wants the answer any more. The entry may still be applied (KV-28). Any thread.
  public void cancel() {
    waiters.remove(this);
  }

  /// As [#cancel], for a caller that still wants to know when an entry that raft has is done with.
  ///
  /// @return true if raft did not have it, and the callback will not be called
  public boolean abandon() {
    abandoned = true;
    // An outdated term only ends the caller's wait early.
    return term == 0 && waiters.remove(this);
  }

  void refuse(EtcdException why) {
    if (waiters.remove(this)) {
      callback.done(new ApplyResult.Refused(why));
    }
  }

  /// KV-27
  @Override
  public void dropped() {
    refuse(RpcError.PROPOSAL_DROPPED.exception());
  }

  @Override
  public boolean mayProposeIn(long present) {
    if (!waiters.holds(this)) {
      return false;
    }
    if (abandoned || (onlyInTerm != 0 && present != onlyInTerm)) {
      dropped();
      return false;
    }
    term = present;
    return true;
  }

  /// It is on its way to raft once more. Apply loop.
  void again() {
    term = 0;
  }

  /// Its entry may have been applied without being seen here. Apply loop.
  void outcomeUnknown() {
    if (term != 0) {
      term = UNKNOWN;
    }
  }

  /// Whether it can never be committed, given that an entry of `begun` is applied and its own is
  /// not. Apply loop.
  boolean isLostIn(long begun) {
    return term != 0 && term < begun;
  }

  @Override
  public @Nullable Command commandOf(byte[] entryData) {
    // On the leader it is the very array, elsewhere one that has been to the leader and back.
    return Arrays.equals(entryData, data) ? command : null;
  }

  @Override
  public long proposedNanos() {
    return startNanos;
  }

  @Override
  public Object caller() {
    return callback;
  }

  @Override
  public void done(ApplyResult result) {
    callback.done(result);
  }
}
