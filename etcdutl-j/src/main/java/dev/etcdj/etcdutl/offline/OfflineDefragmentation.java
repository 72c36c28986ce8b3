package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.defrag.Defragmentation;
import java.nio.file.Path;

/// Gives the free pages of a member's store back to the file system, while the member does not run.
public final class OfflineDefragmentation {
  private OfflineDefragmentation() {}

  /// Does what a running member does when it is asked to. Contents, revisions and hashes stay.
  ///
  /// @throws OfflineException when there is no store, or it is etcd's own
  /// @throws dev.etcdj.proto.check.StorageException when a member runs on it, or the disk fails
  public static void run(Path dataDir) throws OfflineException {
    DataDir dir = new DataDir(dataDir);
    BackupFile.require(dir.db(), "stat");
    if (BboltReader.isBbolt(dir.db())) {
      throw new OfflineException(dir.db() + " is etcd's own store: use etcdutl defrag");
    }
    try (LmdbBackend backend = StoreMap.open(dir.snap())) {
      new Defragmentation(backend, dir.db(), System::nanoTime, Defragmentation.Listener.NONE).run();
    }
  }
}
