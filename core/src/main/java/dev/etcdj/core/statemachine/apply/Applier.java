package dev.etcdj.core.statemachine.apply;

import dev.etcdj.core.agent.AgentGuard;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.state.EffectSums;
import dev.etcdj.core.statemachine.state.Executor;
import dev.etcdj.core.statemachine.state.ReplicatedState;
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

/// Applies committed entries, each once, in index order (RAFT-120), and answers the requests of
/// this member that made them. The readings are for any thread.
///
/// Invariant: applied index = the backend's consistent index.
@OwnedBy("apply-loop")
public final class Applier {
  private final ReplicatedState state;
  private final Consent raft;
  private final ConfChangeCodec codec;
  private final LocalProposals proposals;
  private final StoreSpace space;
  private final LongConsumer termBegan;
  private final ApplyListener listener;
  private final Executor executor;
  private final AgentGuard guard = new AgentGuard("apply-loop");

  /// The compaction whose end wakes the apply loop.
  private @Nullable CompletableFuture<Void> awaitedCompaction;

  // Written by the apply loop, read by proposers and readers.
  private volatile long appliedIndex;
  private volatile long appliedTerm;
  private volatile long headerTerm;

  /// Raft's part in a configuration change.
  @FunctionalInterface
  public interface Consent {
    /// Puts a committed change into force; completes with the configuration that is then in force.
    CompletableFuture<ConfState> applyConfChange(ConfChange change);
  }

  /// @param termBegan told the term when an empty entry was applied: a leader has begun it
  ///     (RAFT-122, RAFT-132). On the apply loop; must not block
  public Applier(
      ReplicatedState state,
      Consent raft,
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
    this.executor = new Executor(state);
    resume();
  }

  private void resume() {
    try (ReadView view = state.backend().read()) {
      appliedTerm = Meta.term(view);
      appliedIndex = Meta.consistentIndex(view);
    }
    executor.resume(appliedIndex);
  }

  /// Is entered by the loop that drives this.
  AgentGuard guard() {
    return guard;
  }

  /// Goes on from the snapshot whose stores are now in force.
  void installed(Snapshot snapshot) {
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

  /// What entries have changed here. Apply loop only.
  public EffectSums effects() {
    return executor.effects();
  }

  /// Index of the last applied entry; its effects are visible. Any thread.
  public long appliedIndex() {
    return appliedIndex;
  }

  /// Term of the last applied entry. Any thread.
  public long appliedTerm() {
    return appliedTerm;
  }

  /// Term of the last entry applied since the start, 0 before one: what response headers and
  /// Status report (KV-10). Any thread.
  public long headerTerm() {
    return headerTerm;
  }

  /// Applies one entry; one at or below the applied index is skipped, because the backend holds
  /// its effects already.
  ///
  /// @param times of the entries that were committed with it
  /// @return null when it is applied; else what must complete before [#finish] may be called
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

  /// Whether `entry` touches only a few keys, and need not wait for a commit of the store.
  boolean isQuick(Entry entry) {
    return SmallEntries.isSmall(entry) && state.backend().hasRoom();
  }

  private void published(long index, long term) {
    if (headerTerm != term) {
      appliedTerm = term;
      headerTerm = term;
    }
    appliedIndex = index;
  }

  private void applyEmpty(Entry entry) {
    executor.moveIndex(entry.index(), entry.term());
    published(entry.index(), entry.term());
    termBegan.accept(entry.term());
  }

  private void applyNormal(Entry entry, byte[] data, EntryTimes times) {
    long began = listener.nanos();
    EntryHeader header;
    Command command;
    LocalProposals.Taken proposal;
    try {
      header = EntryDecoder.header(data);
      proposal = proposals.take(header.requestId());
      Command known = proposal == null ? null : proposal.commandOf(data);
      command = known != null ? known : EntryDecoder.command(data);
    } catch (IOException e) {
      throw new InvariantViolation("entry " + entry.index() + " does not decode: " + e);
    }
    long cost = Executor.cost(command);
    boolean fits = space.fitsQuota(cost);
    executor.nextEntryBytes(MemoryLog.heapBytesOf(entry.data()));
    ApplyResult result = executor.execute(command, header.who(), entry.index(), entry.term());
    published(entry.index(), entry.term());
    boolean success = fits && !(result instanceof ApplyResult.Refused);
    long applied = listener.nanos();
    AppliedEntry executed = new AppliedEntry(header.request(), entry.data(), result, success);
    if (proposal != null) {
      listener.answered(executed, proposal, times, applied);
    }
    if (!fits && !(result instanceof ApplyResult.Refused)) {
      overQuota(cost, proposal);
    } else if (proposal != null) {
      proposal.done(result);
    }
    listener.applied(executed, applied - began);
    proposals.applied(applied - began);
    if (success && cost > 0) {
      space.requireIndexMemory();
    }
  }

  /// Executed all the same, but the client is told, once the alarm is up (KV-122).
  private void overQuota(long cost, LocalProposals.@Nullable Taken proposal) {
    space.refuse(
        cost,
        () -> {
          if (proposal != null) {
            proposal.done(new ApplyResult.Refused(RpcError.NO_SPACE.exception()));
          }
        });
  }

  /// Work of the store that is put off until there is nothing to apply.
  ///
  /// @param wake runs when a compaction has finished, which leaves such work
  /// @return whether there is more
  boolean idleStep(Runnable wake) {
    CompletableFuture<Void> compaction = state.kv().compactionIdle();
    if (!compaction.isDone() && !compaction.equals(awaitedCompaction)) {
      awaitedCompaction = compaction;
      var _ = compaction.thenRun(wake);
    }
    return state.kv().compactIndexStep();
  }

  // ---- configuration changes --------------------------------------------------------------------

  /// An entry whose change raft puts into force meanwhile.
  private record Pending(Entry entry, ConfChange change) {}

  private @Nullable Pending pending;

  /// What the changes of the entries in hand are to be answered with.
  private final List<Runnable> answers = new ArrayList<>();

  private CompletableFuture<ConfState> beginConfChange(Entry entry) {
    ConfChange change = codec.decode(entry);
    pending = new Pending(entry, change);
    return raft.applyConfChange(executor.beginConfChange(change));
  }

  /// Ends the entry for which [#apply] asked to wait.
  void finish(ConfState confState) {
    guard.check();
    Pending done = pending;
    if (done == null) {
      throw new InvariantViolation("no configuration change is pending");
    }
    pending = null;
    Entry entry = done.entry();
    ApplyResult result = executor.finishConfChange(confState, entry.index(), entry.term());
    published(entry.index(), entry.term());
    LocalProposals.Taken proposal = proposals.take(done.change().id());
    if (proposal != null) {
      answers.add(() -> proposal.done(result));
    }
  }

  /// Raft knows that the entries in hand are applied. Only now is a change answered: raft would
  /// drop the caller's next one if that came before (CLUS-63).
  void acknowledged() {
    answers.forEach(Runnable::run);
    answers.clear();
  }
}
