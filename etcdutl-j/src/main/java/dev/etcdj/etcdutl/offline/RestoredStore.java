package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.snapshot.BackgroundSync;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.StoreReplacement;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.statemachine.agent.AgentThreads;
import dev.etcdj.server.statemachine.agent.FunctionAgent;
import dev.etcdj.server.statemachine.agent.Wakeup;
import dev.etcdj.server.statemachine.state.ClusterMembership;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The store of a restored member: a backup's contents, with the members of a new cluster.
///
/// It is written at one go and synced meanwhile, since nothing has to be durable before all is.
final class RestoredStore {
  private static final Logger LOG = LoggerFactory.getLogger(RestoredStore.class);

  /// Commits cost no sync here, and small ones need less memory.
  private static final long BATCH_BYTES = 2 << 20;

  private final DataDir dir;
  private final Path backup;
  private final BboltReader.Listener reads;
  private final Restore.Progress progress;

  /// @param dir with its folders, and no store yet
  RestoredStore(DataDir dir, Path backup, BboltReader.Listener reads, Restore.Progress progress) {
    this.reads = reads;
    this.progress = progress;
    this.dir = dir;
    this.backup = backup;
  }

  /// Returns when it is durable.
  ///
  /// @param index of the entry that the store ends with, and `term` its term
  /// @param bump how much the revision grows; see [Restore]
  void fill(Collection<Member> members, long index, long term, long bump)
      throws OfflineException, IOException {
    Wakeup wakeup = new Wakeup();
    BackendOptions options =
        BackendOptions.of(System::nanoTime, wakeup).withBatchBytes(BATCH_BYTES);
    LmdbOptions lmdb = StoreMap.forFile(backup).withUnsafeNoFsync(true);
    try (Backend backend = LmdbBackend.open(dir.snap(), lmdb, options);
        // Whatever ends a commit is thrown by the next use of the backend.
        AgentThreads threads = new AgentThreads(_ -> {});
        BackgroundSync sync = new BackgroundSync(dir.db());
        BackupFile file = BackupFile.open(backup)) {
      threads.drive(new FunctionAgent("commit", backend::doWork, backend::nanosUntilDue), wakeup);
      file.reader().listen(reads);
      new StoreReplacement(
              backend,
              SnapshotFiles.contents(file.reader()),
              () -> progress.at(backend.sizeBytes(), file.reader().sizeBytes()))
          .checkingKeys()
          .run();
      LOG.info("Trimming membership information from the backend...");
      WriteBatch batch = backend.begin();
      try (ReadView view = backend.read()) {
        ClusterMembership.replaceAll(view, members, batch);
      }
      Meta.putApplied(batch, index, term);
      batch.publish();
      if (bump > 0) {
        long latest = Keys.open(backend).revision();
        LOG.atInfo()
            .addKeyValue("latest-revision", latest)
            .addKeyValue("bump-amount", bump)
            .addKeyValue("new-latest-revision", latest + bump)
            .log("bumping latest revision");
        bumpTo(latest + bump, backend);
      }
      new DemandingCommit(backend, () -> {}).run();
      sync.finish();
    }
  }

  /// A row without contents carries the revision, as in etcd.
  private static void bumpTo(long revision, Backend backend) {
    WriteBatch row = backend.begin();
    row.put(Bucket.KEY, RevisionKey.encode(revision, 0, false), new byte[0]);
    row.publish();
    WriteBatch mark = backend.begin();
    KvStore keys = Keys.open(backend);
    // The member does the work when it starts.
    var _ = keys.compact(revision, mark);
    mark.publish();
    LOG.atInfo().addKeyValue("revision", revision).log("marking revision compacted");
  }
}
