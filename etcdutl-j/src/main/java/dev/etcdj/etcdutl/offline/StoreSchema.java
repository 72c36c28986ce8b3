package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.server.durable.DataDir;
import java.nio.file.Path;

/// Tells a data directory of etcd-j from one of etcd.
public final class StoreSchema {
  private StoreSchema() {}

  /// Whether the store in `dataDir` is not etcd's.
  ///
  /// @throws OfflineException when there is none
  public static boolean isOwn(Path dataDir) throws OfflineException {
    Path store = new DataDir(dataDir).db();
    BackupFile.require(store, "stat");
    return !BboltReader.isBbolt(store);
  }
}
