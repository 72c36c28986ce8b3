package dev.etcdj.core.statemachine.apply;

import dev.etcdj.core.agent.AgentGuard;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.state.CommandExecutor;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.state.WriteSetChecksums;
import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.core.statemachine.wire.EntryHeader;
import dev.etcdj.core.statemachine.wire.SmallEntries;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.confchange.ConfChangeCodec;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.log.Snapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Applies each committed entry exactly once, in log order (RAFT-120). If this member proposed the
/// entry, the applier also completes the waiting proposal. [#appliedIndex], [#appliedTerm] and
/// [#headerTerm] are thread-safe.
///
/// Invariant: the applied index equals the backend's consistent index.
@OwnedBy("apply-loop")
public final class Applier {
  private final ReplicatedState state;
  private final ConfChangeApplier raft;
  private final ConfChangeCodec codec;
  private final LocalProposals proposals;
  private final StoreSpace space;
  private final LongConsumer termBegan;
  private final ApplyListener listener;
  private final CommandExecutor executor;
  private final AgentGuard guard = new AgentGuard("apply-loop");

  /// The running compaction of the key-value store for which [#idleStep] has registered a wake-up.
  /// The field prevents a second registration for the same compaction.
  private @Nullable CompletableFuture<Void> awaitedCompaction;

  // The apply loop writes these fields, and the threads that serve requests read them.
  private volatile long appliedIndex;
  private volatile long appliedTerm;
  private volatile long headerTerm;

  /// Passes committed configuration changes to Raft.
  @FunctionalInterface
  public interface ConfChangeApplier {
    /// Applies a committed change in Raft. The future completes with the new configuration.
    CompletableFuture<ConfState> applyConfChange(ConfChange change);
  }

  /// @param termBegan is called with the term of each empty entry that is applied. A new leader
  ///     appends an empty entry at the start of its term (RAFT-122, RAFT-132). The callback runs on
  ///     the apply loop and must not block.
  public Applier(
      ReplicatedState state,
      ConfChangeApplier raft,
      ConfChangeCodec codec,
      LocalProposals proposals,
      StoreSpace space,
      LongConsumer termBegan,
      ApplyListener listener) {
    this.state = state;
    this.raft = raft;
    this.codec = codec;
    this.proposals = proposals;
    this.space = space;
    this.termBegan = termBegan;
    this.listener = listener;
    this.executor = new CommandExecutor(state);
    resume();
  }

  private void resume() {
    try (ReadView view = state.backend().read()) {
      appliedTerm = Meta.term(view);
      appliedIndex = Meta.consistentIndex(view);
    }
    executor.resume(appliedIndex);
  }

  /// Returns the guard which asserts that only the apply loop calls this class. [ApplyLoop] enters
  /// the guard for each iteration.
  AgentGuard guard() {
    return guard;
  }

  /// Reloads the applied index and term from the store, after `snapshot` was installed there.
  void snapshotInstalled(Snapshot snapshot) {
    guard.check();
    proposals.entriesSkipped();
    resume();
    if (appliedIndex != snapshot.index() || appliedTerm != snapshot.term()) {
      throw new InvariantViolation(
          "the store ends at entry %d of term %d after a snapshot at entry %d of term %d"
              .formatted(appliedIndex, appliedTerm, snapshot.index(), snapshot.term()));
    }
    headerTerm = appliedTerm;
  }

  /// Returns the checksums of the writes that the applied entries made on this member. Only the
  /// apply loop may use the returned object.
  public WriteSetChecksums writeSetChecksums() {
    return executor.writeSetChecksums();
  }

  /// The Raft index of the last applied entry. The writes of that entry are visible to readers.
  /// Thread-safe.
  public long appliedIndex() {
    return appliedIndex;
  }

  /// The term of the last applied entry. Thread-safe.
  public long appliedTerm() {
    return appliedTerm;
  }

  /// The term that response headers and Status report (KV-10). It is the term of the last entry
  /// that was applied since startup, or 0 if there is none. Thread-safe.
  public long headerTerm() {
    return headerTerm;
  }

  /// Applies one entry. An entry at or below the applied index is skipped, because the backend
  /// already contains its writes.
  ///
  /// @param times when the entry's batch was appended, synced and committed
  /// @return null if the entry was applied or skipped. For a configuration change, a future: the
  ///     caller must wait for it, and then call [#finishConfChange].
  @Nullable CompletableFuture<ConfState> apply(Entry entry, EntryTimes times) {
    guard.check();
    if (entry.index() <= appliedIndex) {
      return null;
    }
    if (entry.index() != appliedIndex + 1) {
      throw new InvariantViolation(
          "entry " + entry.index() + " comes after applied index " + appliedIndex);
    }
    if (entry.type() != EntryType.NORMAL) {
      return beginConfChange(entry);
    }
    if (entry.data().isEmpty()) {
      applyEmpty(entry);
    } else {
      applyNormal(entry, entry.data().unsafeArray(), times);
    }
    return null;
  }

  /// Returns whether `entry` is cheap enough to be applied inline on the `wal-sync` thread: it
  /// touches only a few keys, and applying it does not wait for a backend commit.
  boolean canApplyInline(Entry entry) {
    return SmallEntries.isSmall(entry) && state.backend().hasRoom();
  }

  private void publishApplied(long index, long term) {
    if (headerTerm != term) {
      appliedTerm = term;
      headerTerm = term;
    }
    appliedIndex = index;
  }

  private void applyEmpty(Entry entry) {
    executor.advanceConsistentIndex(entry.index(), entry.term());
    publishApplied(entry.index(), entry.term());
    termBegan.accept(entry.term());
  }

  private void applyNormal(Entry entry, byte[] data, EntryTimes times) {
    long startNanos = listener.nanos();
    EntryHeader header;
    Command command;
    LocalProposals.PendingProposal proposal;
    try {
      header = EntryDecoder.header(data);
      proposal = proposals.take(header.requestId());
      Command cached = proposal == null ? null : proposal.commandOf(data);
      command = cached != null ? cached : EntryDecoder.command(data);
    } catch (IOException e) {
      throw new InvariantViolation("entry " + entry.index() + " does not decode: " + e);
    }
    long cost = CommandExecutor.cost(command);
    boolean fits = space.fitsQuota(cost);
    executor.setNextEntryBytes(MemoryLog.heapBytesOf(entry.data()));
    ApplyResult result = executor.execute(command, header.principal(), entry.index(), entry.term());
    publishApplied(entry.index(), entry.term());
    boolean success = fits && !(result instanceof ApplyResult.Refused);
    long endNanos = listener.nanos();
    AppliedEntry executed = new AppliedEntry(header.requestField(), entry.data(), result, success);
    if (proposal != null) {
      listener.localProposalApplied(executed, proposal, times, endNanos);
    }
    if (!fits && !(result instanceof ApplyResult.Refused)) {
      reportOverQuota(cost, proposal);
    } else if (proposal != null) {
      proposal.done(result);
    }
    listener.applied(executed, endNanos - startNanos);
    proposals.applied(endNanos - startNanos);
    if (success && cost > 0) {
      space.requireIndexMemory();
    }
  }

  /// Handles an entry that was executed although it exceeded the storage quota (KV-122). Raises the
  /// NOSPACE alarm if necessary. Then, if this member proposed the entry, returns a NOSPACE error
  /// to the client.
  private void reportOverQuota(long cost, LocalProposals.@Nullable PendingProposal proposal) {
    space.refuse(
        cost,
        () -> {
          if (proposal != null) {
            proposal.done(new ApplyResult.Refused(RpcError.NO_SPACE.exception()));
          }
        });
  }

  /// Removes some compacted revisions from the in-memory key index. The apply loop calls this
  /// method when it has no entries to apply.
  ///
  /// @param wake runs when the store's current compaction finishes, because the key index then has
  ///     more revisions to remove
  /// @return whether more revisions remain to be removed
  boolean idleStep(Runnable wake) {
    CompletableFuture<Void> compaction = state.kv().compactionIdle();
    if (!compaction.isDone() && !compaction.equals(awaitedCompaction)) {
      awaitedCompaction = compaction;
      var _ = compaction.thenRun(wake);
    }
    return state.kv().compactIndexStep();
  }

  // ---- configuration changes --------------------------------------------------------------------

  /// A configuration change that Raft is still applying, and its entry.
  private record PendingConfChange(Entry entry, ConfChange change) {}

  private @Nullable PendingConfChange pendingConfChange;

  /// The callbacks that complete the proposals of applied configuration changes. They run when the
  /// whole [ApplyTask] has been applied.
  private final List<Runnable> confChangeCompletions = new ArrayList<>();

  private CompletableFuture<ConfState> beginConfChange(Entry entry) {
    ConfChange change = codec.decode(entry);
    pendingConfChange = new PendingConfChange(entry, change);
    return raft.applyConfChange(executor.beginConfChange(change));
  }

  /// Finishes the configuration change for which [#apply] returned a future.
  void finishConfChange(ConfState confState) {
    guard.check();
    PendingConfChange pending = pendingConfChange;
    if (pending == null) {
      throw new InvariantViolation("no configuration change is pending");
    }
    pendingConfChange = null;
    Entry entry = pending.entry();
    ApplyResult result = executor.finishConfChange(confState, entry.index(), entry.term());
    publishApplied(entry.index(), entry.term());
    LocalProposals.PendingProposal proposal = proposals.take(pending.change().id());
    if (proposal != null) {
      confChangeCompletions.add(() -> proposal.done(result));
    }
  }

  /// Completes the proposals of the configuration changes that have been applied. Call this method
  /// only after Raft was notified that the current [ApplyTask] is applied. Until then Raft
  /// considers a change to be in progress, and would drop the client's next change (CLUS-63).
  void completeConfChangeProposals() {
    confChangeCompletions.forEach(Runnable::run);
    confChangeCompletions.clear();
  }
}
