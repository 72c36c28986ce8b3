package dev.etcdj.etcdutl.offline;

import dev.etcdj.core.agent.AgentThreads;
import dev.etcdj.core.agent.FunctionAgent;
import dev.etcdj.core.agent.Wakeup;
import dev.etcdj.core.membership.Member;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.InheritedLeases;
import dev.etcdj.server.durable.RestoredDataDir;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.snapshot.BackgroundSync;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.StoreReplacement;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;

/// The store of a restored member: a backup's contents, with the members of a new cluster.
///
/// It is written at one go and synced meanwhile, since nothing has to be durable before all is.
final class RestoredStore {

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
  /// @param bump how much the revision grows; see [Restore]
  void fill(Collection<Member> members, long bump, boolean expiresLeases)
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
      DemandingCommit commit = new DemandingCommit(backend, () -> {});
      if (expiresLeases) {
        InheritedLeases.expire(backend, commit::run);
      }
      RestoredDataDir.resetCluster(backend, members, bump);
      commit.run();
      sync.finish();
    }
  }
}
