package dev.etcdj.server.backup.archive;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.server.membership.PeerDirectory;
import dev.etcdj.server.statemachine.agent.AgentThreads;
import dev.etcdj.server.statemachine.agent.FunctionAgent;
import dev.etcdj.server.statemachine.agent.Wakeup;
import dev.etcdj.server.statemachine.state.AlarmStore;
import dev.etcdj.server.statemachine.state.ClusterMembership;
import dev.etcdj.server.statemachine.state.Executor;
import dev.etcdj.server.statemachine.state.LeaseStore;
import dev.etcdj.server.statemachine.state.ReplicatedState;
import dev.etcdj.server.statemachine.wire.EntryDecoder;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// Applies entries to a store that holds a snapshot, with the decoder and the [Executor] of a
/// member. It skips configuration changes, because a restored cluster has its own members.
final class BackupReplay implements AutoCloseable {
  private static final int COMPACTION_BATCH = 1_000;

  private final Backend backend;
  private final ReplicatedState state;
  private final Executor executor;
  private final CompletableFuture<Void> compactionFailure = new CompletableFuture<>();
  private final AgentThreads threads = new AgentThreads(compactionFailure::completeExceptionally);
  private BackupPoint reached;

  /// @param backend holds `snapshot`, and has a thread that commits
  BackupReplay(Backend backend, SnapshotManifest snapshot) {
    this.backend = backend;
    this.reached = snapshot.point();
    Wakeup wakeup = new Wakeup();
    LeaseStore leases = new LeaseStore(snapshot.minLeaseSeconds());
    long resultBytes = 0; // nobody reads the results
    KvStore.Options options =
        new KvStore.Options(
            COMPACTION_BATCH,
            0,
            System::nanoTime,
            wakeup,
            StoreMetrics.NONE,
            Long.MAX_VALUE,
            resultBytes);
    this.state =
        new ReplicatedState(
            backend,
            leases,
            new AlarmStore(),
            new ClusterMembership(0, 0, Integer.MAX_VALUE, new NoPeers()),
            () -> KvStore.open(backend, leases, (_, _) -> {}, options));
    this.executor = new Executor(state);
    executor.resume(reached.index());
    KvStore kv = state.kv();
    threads.drive(new FunctionAgent("compaction", kv::doWork, kv::nanosUntilDue), wakeup);
  }

  /// @param next the entry after [#reached]
  /// @throws IOException if it has another effect here than it had in the cluster
  void apply(BackupEntry next) throws IOException {
    if (!backend.hasRoom()) {
      new DemandingCommit(backend, () -> {}).run();
    }
    Entry entry = next.entry();
    if (entry.type() == EntryType.NORMAL && !entry.data().isEmpty()) {
      byte[] data = entry.data().unsafeArray();
      var _ =
          executor.execute(
              EntryDecoder.command(data),
              EntryDecoder.header(data).who(),
              entry.index(),
              entry.term());
    } else {
      executor.moveIndex(entry.index(), entry.term());
    }
    if (next.revision() != 0 && next.revision() != state.revision()) {
      throw new IOException(
          "entry %d led to revision %d in the cluster and to revision %d here; the last point that can be reached is %s"
              .formatted(entry.index(), next.revision(), state.revision(), reached));
    }
    reached =
        new BackupPoint(reached.timeline(), entry.index(), state.revision(), next.timeMillis());
  }

  BackupPoint reached() {
    return reached;
  }

  /// Waits for the compactions that the entries have begun.
  void finish() throws IOException {
    try {
      CompletableFuture.anyOf(state.kv().compactionIdle(), compactionFailure).join();
    } catch (CompletionException e) {
      throw new IOException("compaction failed: " + e.getCause(), e);
    }
  }

  @Override
  public void close() {
    threads.close();
    state.kv().close();
  }

  private static final class NoPeers implements PeerDirectory {
    @Override
    public void memberAt(long id, List<String> peerUrls) {}

    @Override
    public void memberRemoved(long id) {}
  }
}
