package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MarkerFile;
import dev.etcdj.server.durable.OfflineKeys;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.io.RealFileStore;

/// What a stopped member would keep if it recovered the quorum.
///
/// @param committedIndex the last entry that it knows to be committed
/// @param appliedIndex the last entry whose effects its store holds
/// @param revision of its store
public record SurvivorData(long committedIndex, long appliedIndex, long revision) {
  /// Reads the store where it lies, because a copy may need more time and space than there is.
  ///
  /// @throws OfflineException if the directory holds no data to recover from
  /// @throws dev.etcdj.proto.check.StorageException if a member runs on it, or a file is damaged
  public static SurvivorData read(DataDir dir) throws OfflineException {
    BackupFile.require(dir.db(), "stat");
    if (!LmdbBackend.isStore(dir.db())) {
      throw new OfflineException(dir.db() + " is not a store of etcd-j");
    }
    if (MarkerFile.REFETCH.exists(dir)) {
      throw new OfflineException("this member is marked to refetch its data: recover another one");
    }
    RealFileStore files = new RealFileStore();
    if (!Wal.exists(files, dir.wal())) {
      throw new OfflineException(dir.wal() + " holds no WAL: check --wal-dir");
    }
    try (LmdbBackend backend = StoreMap.open(dir.snap());
        KvStore keys = OfflineKeys.open(backend);
        ReadView view = backend.read()) {
      long applied = Meta.consistentIndex(view);
      long logged = Wal.read(files, dir.wal(), Long.MAX_VALUE, _ -> false).commit();
      // A commit index alone is not synced, so the store may know a higher one.
      return new SurvivorData(Math.max(logged, applied), applied, keys.revision());
    }
  }
}
