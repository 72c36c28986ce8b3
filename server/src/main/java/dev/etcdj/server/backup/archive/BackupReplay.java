package dev.etcdj.server.backup.archive;

import dev.etcdj.core.membership.PeerDirectory;
import dev.etcdj.core.statemachine.apply.EntryReplay;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Applies entries to a store that holds a snapshot, with the decoder and the [CommandExecutor] of
/// a member. It skips configuration changes, because a restored cluster has its own members.
public final class BackupReplay implements AutoCloseable {
  private static final int COMPACTION_BATCH = 1_000;

  private final Backend backend;
  private final ReplicatedState state;
  private final EntryReplay replay;
  private final Runnable driveBackend;

  /// @param backend holds `snapshot`
  /// @param driveBackend has the backend commit what is due, where no thread does that
  public BackupReplay(Backend backend, SnapshotManifest snapshot, Runnable driveBackend) {
    this(backend, snapshot, driveBackend, (_, _) -> {});
  }

  /// @param events receives the changes of each entry
  BackupReplay(
      Backend backend, SnapshotManifest snapshot, Runnable driveBackend, KvStore.EventSink events) {
    this.backend = backend;
    this.driveBackend = driveBackend;
    AtomicLong fastClock = new AtomicLong();
    LeaseStore leases = new LeaseStore(snapshot.minLeaseSeconds());
    long resultBytes = 0; // nobody reads the results
    KvStore.Options options =
        new KvStore.Options(
            COMPACTION_BATCH,
            0,
            // Compaction paces itself for clients. Here there are none, so each pause is over.
            () -> fastClock.addAndGet(TimeUnit.SECONDS.toNanos(1)),
            () -> {},
            StoreMetrics.NONE,
            Long.MAX_VALUE,
            resultBytes);
    this.state =
        ReplicatedState.forReplay(
            backend,
            leases,
            new ClusterMembership(0, 0, Integer.MAX_VALUE, PeerDirectory.NONE),
            events,
            options);
    this.replay = new EntryReplay(state, snapshot.point().index());
  }

  /// Applies the next entry, and returns the revision after it.
  public long apply(BackupEntry next) throws IOException {
    if (!backend.hasRoom()) {
      commit();
    }
    Entry entry = next.entry();
    if (entry.type() == EntryType.NORMAL) {
      replay.apply(entry);
    } else {
      replay.skip(entry);
    }
    // One slice of a compaction for each entry keeps the store near the size that it had.
    var _ = state.kv().doWork();
    return state.revision();
  }

  KvStore kv() {
    return state.kv();
  }

  /// Whether the store has the history from which `other` was computed.
  boolean canHash(StateHash other) {
    return state.revision() >= other.revision()
        && state.kv().compactedRevision() == other.compactRevision();
  }

  /// @param revision 0 for the current one
  public StateHash hash(long revision) {
    return StateHash.of(state.kv().hash(revision == state.revision() ? 0 : revision));
  }

  /// Completes the compactions that the entries have begun.
  public void finish() {
    while (!state.kv().compactionIdle().isDone()) {
      if (!state.kv().doWork()) {
        commit();
      }
    }
  }

  private void commit() {
    new DemandingCommit(backend, driveBackend).run();
  }

  @Override
  public void close() {
    state.kv().close();
  }
}
