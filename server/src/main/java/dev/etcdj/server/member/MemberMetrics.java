package dev.etcdj.server.member;

import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.state.AlarmStore;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.LeaseListener;
import dev.etcdj.core.statemachine.state.LeaseRecord;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreEvent;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.mvcc.backend.CommitTimes;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.raft.message.ReadConfirmation;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.member.assembly.TaskCounters;
import dev.etcdj.server.observability.metrics.Histogram;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.observability.metrics.ServerMetrics;
import dev.etcdj.server.observability.metrics.StorageMetrics;
import dev.etcdj.wal.WalWriter;
import java.time.InstantSource;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Binds what the parts know to the metrics' names. Values that somebody keeps anyway are read at
/// each scrape.
final class MemberMetrics implements WalWriter.WalMetrics, StoreMetrics {
  private static final Logger LOG = LoggerFactory.getLogger(MemberMetrics.class);
  private static final long SLOW_FSYNC_NANOS = 1_000_000_000L;

  private final Metrics metrics;
  private final InstantSource wallClock;
  private final LongAdder putBytes = new LongAdder();
  private final Set<AlarmMember> shownAlarms = ConcurrentHashMap.newKeySet();
  private final Histogram rangesDone;
  private final Histogram rangesRefused;
  private final Histogram readsDone;
  private final Histogram readsRefused;
  // Written by wal-sync, read at a scrape.
  private volatile long walBytes;

  MemberMetrics(Metrics metrics, InstantSource wallClock) {
    this.metrics = metrics;
    this.wallClock = wallClock;
    metrics.storage().diskWalWriteBytes.bind(() -> walBytes);
    ServerMetrics server = metrics.server();
    rangesDone = server.rangeDuration.with("true");
    rangesRefused = server.rangeDuration.with("false");
    readsDone = server.requestDuration.with("Range", "true");
    readsRefused = server.requestDuration.with("Range", "false");
  }

  void bind(MemberCore core, MemoryBudget memory) {
    RaftLoop raft = core.raft();
    StateMachine machine = core.machine();
    WatchHub watches = core.node().watches();
    TaskCounters tasks = core.counters();
    ServerMetrics server = metrics.server();
    server.sheddingClients.bind(() -> core.health().shedsClients() ? 1 : 0);
    server.hasLeader.bind(() -> raft.view().hasLeader() ? 1 : 0);
    server.isLeader.bind(() -> raft.view().isLeader() ? 1 : 0);
    server.proposalsCommitted.bind(() -> raft.view().committed());
    server.proposalsApplied.bind(machine.applier()::appliedIndex);
    server.proposalsPending.bind(machine.proposer()::pending);
    server.walStall.bind(() -> raft.syncStallNanos() / 1e9);
    Admission admission = core.admission();
    for (RefusalReason reason : RefusalReason.values()) {
      server.requestsRefused.with(reason.label()).bind(() -> admission.refusedTotal(reason));
    }
    server.writesDelayed.bind(admission::delayedTotal);
    memory
        .maxBytesByLabel()
        .forEach((use, max) -> server.memoryShareBytes.with(use).bind(() -> max));
    server.memoryPoolFreeBytes.bind(() -> memory.pool().freeBytes());
    server.memoryPoolCallBytes.bind(() -> Math.max(0, memory.pool().callBytes()));
    server.proposalsFailed.bind(machine.proposer()::failedTotal);
    server.leaderChangesSeen.bind(() -> raft.view().leaderChanges());
    server.slowReadIndexes.bind(machine.reads()::slowTotal);
    server.readIndexesFailed.bind(machine.reads()::failedTotal);
    for (ReadConfirmation how : ReadConfirmation.values()) {
      String label = how.name().toLowerCase(Locale.ROOT);
      server.linearizableReads.with(label).bind(() -> machine.reads().confirmedTotal(how));
    }
    server.quotaBackendBytes.bind(machine.space()::quotaBytes);
    server.isLearner.bind(() -> machine.membership().isLearner() ? 1 : 0);
    server.isReplica.bind(() -> machine.membership().isReplica() ? 1 : 0);
    server.replicaLag.bind(() -> tasks.replicaLagNanos().getAsLong() / 1e9);
    server.heartbeatSendFailures.bind(raft::lateHeartbeats);
    server.effectsCompared.bind(tasks.effectsCompared()::getAsLong);
    server.effectsDifferent.bind(tasks.effectsDifferent()::getAsLong);
    server.leadershipHandOvers.bind(() -> tasks.transfers().applyAsLong(TransferReason.Kind.DISK));
    server.priorityHandOvers.bind(
        () -> tasks.transfers().applyAsLong(TransferReason.Kind.PRIORITY));
    for (TransferReason.Kind kind : TransferReason.Kind.values()) {
      server.leaderTransfers.with(kind.label()).bind(() -> tasks.transfers().applyAsLong(kind));
    }
    server.snapshotApplyInProgress.bind(() -> machine.applyLoop().isInstalling() ? 1 : 0);
    server.leaseRenewed.bind(core.node().leaseRenewals()::renewedTotal);
    server.leaseExpired.bind(tasks.leasesExpired()::getAsLong);
    server.authRevision.bind(() -> machine.state().auth().current().revision());
    metrics.beforeScrape(() -> showAlarms(machine.state().alarms()));
    ReplicatedState stores = machine.state();
    StorageMetrics storage = metrics.storage();
    storage.mvccDbTotalSizeInBytes.bind(() -> stores.backend().sizeBytes());
    storage.mvccDbTotalSizeInUseInBytes.bind(() -> stores.backend().sizeInUseBytes());
    storage.mvccDbLogicalSizeInBytes.bind(() -> stores.backend().logicalSizeBytes());
    storage.mvccIndexBytes.bind(machine.space().index()::usedBytes);
    storage.mvccEtcdQuotaNeededBytes.bind(machine.space().etcdQuota()::neededBytes);
    storage.mvccDbOpenReadTransactions.bind(() -> stores.backend().openViews());
    storage.diskDefragInflight.bind(() -> stores.backend().isDefragmenting() ? 1 : 0);
    storage.mvccCurrentRevision.bind(() -> stores.kv().revision());
    storage.mvccCompactRevision.bind(() -> stores.kv().compactedRevision());
    storage.mvccKeys.bind(() -> stores.kv().keyCount());
    storage.mvccTotalPutSizeInBytes.bind(putBytes::sum);
    storage.mvccWatchStream.bind(watches::streamCount);
    storage.mvccPendingEvents.bind(watches::pendingEvents);
    storage.mvccEvents.bind(watches::sentEvents);
    storage.mvccWatcher.bind(watches::watcherCount);
    storage.mvccSlowWatcher.bind(watches::unsyncedCount);
  }

  /// An alarm that has gone stays as 0, as whoever alerts on it expects.
  private void showAlarms(AlarmStore alarms) {
    Set<AlarmMember> active = Set.copyOf(alarms.all());
    shownAlarms.addAll(active);
    for (AlarmMember alarm : shownAlarms) {
      metrics
          .server()
          .alarms
          .with(MemberIds.hex(alarm.getMemberID()), alarm.getAlarm().name())
          .set(active.contains(alarm) ? 1 : 0);
    }
  }

  /// Counts leases on their way to whoever follows them.
  LeaseListener counting(LeaseListener next) {
    ServerMetrics server = metrics.server();
    return new LeaseListener() {
      @Override
      public void granted(LeaseRecord lease) {
        server.leaseGranted.increment();
        server.leaseTtl.observe(lease.ttlSeconds());
        next.granted(lease);
      }

      @Override
      public void checkpointed(LeaseRecord lease) {
        next.checkpointed(lease);
      }

      @Override
      public void removed(long id) {
        server.leaseRevoked.increment();
        next.removed(id);
      }

      @Override
      public void replaced() {
        next.replaced();
      }
    };
  }

  /// What came of a promotion that this member has decided.
  void promoted(ApplyResult result) {
    if (result instanceof ApplyResult.Refused(var why)) {
      metrics.server().learnerPromoteFailures.with(why.text()).increment();
    } else {
      metrics.server().learnerPromotions.increment();
    }
  }

  /// A snapshot of the store was written for a follower.
  void snapshotTaken(long nanos) {
    metrics.storage().diskBackendSnapshotDuration.observe(nanos);
  }

  /// A leader's snapshot was received and is durable.
  ///
  /// @param nanos of which `fsyncNanos` for its fsync
  void snapshotReceived(long nanos, long fsyncNanos) {
    metrics.storage().snapDbSaveTotalDuration.observe(nanos);
    metrics.storage().snapDbFsyncDuration.observe(fsyncNanos);
  }

  /// The store is durable for a raft snapshot.
  void snapshotSaved(long collectNanos, long commitNanos) {
    metrics.storage().snapSaveMarshallingDuration.observe(collectNanos);
    metrics.storage().snapFsyncDuration.observe(commitNanos);
    metrics.storage().snapSaveTotalDuration.observe(collectNanos + commitNanos);
  }

  /// The store has committed.
  void committed(CommitTimes times) {
    metrics.storage().commitSpillDuration.observe(times.appendNanos());
    metrics.storage().commitRebalanceDuration.observe(times.editNanos());
    metrics.storage().commitWriteDuration.observe(times.writeNanos());
  }

  @Override
  public void ranged() {
    metrics.storage().mvccRange.increment();
  }

  @Override
  public void ranged(long nanos, boolean success) {
    (success ? rangesDone : rangesRefused).observe(nanos);
    (success ? readsDone : readsRefused).observe(nanos);
  }

  @Override
  public void ranTxn() {
    metrics.storage().mvccTxn.increment();
  }

  @Override
  public void hashed(long nanos) {
    metrics.storage().mvccHashRevDuration.observe(nanos);
  }

  @Override
  public void hashedAll(long nanos) {
    metrics.storage().mvccHashDuration.observe(nanos);
  }

  @Override
  public void compactionStarted(long revision) {
    LOG.atInfo().addKeyValue("revision", revision).log("compact tree index");
  }

  @Override
  public void compactionSlice(long nanos, int removedRevisions) {
    metrics.storage().mvccDbCompactionPauseDuration.observe(nanos);
    metrics.storage().mvccDbCompactionKeys.add(removedRevisions);
  }

  @Override
  public void indexSlice(long nanos) {
    metrics.storage().mvccIndexCompactionPauseDuration.observe(nanos);
  }

  @Override
  public void compacted(long revision, long nanos) {
    LOG.atInfo()
        .addKeyValue("compact-revision", revision)
        .addKeyValue("took", nanos / 1_000_000 + "ms")
        .log("finished scheduled compaction");
    metrics.storage().mvccDbCompactionTotalDuration.observe(nanos);
    metrics.storage().mvccDbCompactionLast.set(wallClock.millis() / 1_000);
  }

  /// Counts changes on their way to the watchers.
  KvStore.EventSink counting(KvStore.EventSink next) {
    StorageMetrics storage = metrics.storage();
    return (revision, events) -> {
      for (StoreEvent event : events) {
        (event.delete() ? storage.mvccDelete : storage.mvccPut).increment();
        if (!event.delete()) {
          putBytes.add(event.keyValue().length);
        }
      }
      next.committed(revision, events);
    };
  }

  /// One step of the backend's thread, timed when it committed.
  BooleanSupplier timing(BooleanSupplier backendWork, LongSupplier nanoClock) {
    return () -> {
      long began = nanoClock.getAsLong();
      boolean committed = backendWork.getAsBoolean();
      if (committed) {
        metrics.storage().diskBackendCommitDuration.observe(nanoClock.getAsLong() - began);
      }
      return committed;
    };
  }

  @Override
  public void fsynced(long nanos) {
    metrics.storage().diskWalFsyncDuration.observe(nanos);
    if (nanos > SLOW_FSYNC_NANOS) {
      LOG.atWarn()
          .addKeyValue("took", nanos / 1_000_000 + "ms")
          .addKeyValue("expected-duration", "1s")
          .log("slow fdatasync");
    }
  }

  @Override
  public void wrote(long bytes, long nanos) {
    walBytes += bytes;
    metrics.storage().diskWalWriteDuration.observe(nanos);
  }
}
