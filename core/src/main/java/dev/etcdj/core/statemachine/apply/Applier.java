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

/// Applies each committed entry exactly once, in index order (RAFT-120). If this member proposed
/// the entry, it also completes the waiting proposal. The getters for the index and the terms are
/// thread-safe.
///
/// Invariant: applied index = the backend's consistent index.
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

  /// The compaction that wakes the apply loop when it completes.
  private @Nullable CompletableFuture<Void> awaitedCompaction;

  // Written by the apply loop, read by proposers and readers.
  private volatile long appliedIndex;
  private volatile long appliedTerm;
  private volatile long headerTerm;

  /// Passes committed configuration changes to Raft.
  @FunctionalInterface
  public interface ConfChangeApplier {
    /// Applies a committed change in Raft. The future completes with the new configuration.
    CompletableFuture<ConfState> applyConfChange(ConfChange change);
  }

  /// @param termBegan receives the term of each applied empty entry, with which a leader starts its
  ///     term (RAFT-122, RAFT-132). It runs on the apply loop and must not block.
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

  /// The guard that [ApplyLoop] enters before it calls this class.
  AgentGuard guard() {
    return guard;
  }

  /// Continues from a snapshot that has just been installed in the store.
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

  /// The write-set checksums of the entries that this member has applied. Only the apply loop may
  /// use them.
  public WriteSetChecksums writeSetChecksums() {
    return executor.writeSetChecksums();
  }

  /// The index of the last applied entry, whose writes are visible to readers. Thread-safe.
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
  /// @param times the timestamps of the batch in which the entry was committed
  /// @return null if the entry is done; for a configuration change, a future that must complete
  ///     before the caller calls [#finishConfChange]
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

  /// Whether `entry` touches only a few keys and can be applied without waiting for a backend
  /// commit.
  boolean isQuick(Entry entry) {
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
    executor.moveIndex(entry.index(), entry.term());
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

  /// Handles an entry that was executed although it exceeded the quota: raises NOSPACE, then
  /// returns that error to the client (KV-122).
  private void reportOverQuota(long cost, LocalProposals.@Nullable PendingProposal proposal) {
    space.refuse(
        cost,
        () -> {
          if (proposal != null) {
            proposal.done(new ApplyResult.Refused(RpcError.NO_SPACE.exception()));
          }
        });
  }

  /// Does one step of the index compaction, which is deferred until there is nothing to apply.
  ///
  /// @param wake runs when the current compaction finishes, because that creates more of this work
  /// @return whether work remains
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

  /// Callbacks that complete the proposals of the configuration changes in the current task.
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

  /// Completes the proposals of configuration changes. Call it after Raft was notified that the
  /// current task is applied, because until then Raft would drop the client's next change
  /// (CLUS-63).
  void completeConfChangeProposals() {
    confChangeCompletions.forEach(Runnable::run);
    confChangeCompletions.clear();
  }
}
