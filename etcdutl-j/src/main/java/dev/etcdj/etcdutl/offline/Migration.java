package dev.etcdj.etcdutl.offline;

import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.convert.DirectoryExport;
import dev.etcdj.server.durable.convert.StorageVersion;
import dev.etcdj.wal.WalConfig;

/// Converts a stopped member's data directory for an etcd release.
public final class Migration {
  private Migration() {}

  /// @param waitNanos how long to wait for an etcd that still uses the directory; 0 is no limit
  /// @throws OfflineException if there is no store, or etcd still uses it
  /// @throws StartException if the directory cannot be converted
  public static void run(DataDir dir, StorageVersion target, boolean force, long waitNanos)
      throws OfflineException, StartException {
    BackupFile.require(dir.db(), "stat");
    // The lock is not kept: an etcd that waited for it would then run on the replaced file. The
    // export locks the WAL, so such an etcd exits.
    StoreLock.take(dir.db(), waitNanos).close();
    new DirectoryExport(dir, WalConfig.DEFAULT.segmentBytes(), target, force).run();
  }
}
