package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.OfflineKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The usage by prefix of a snapshot file, or of the store of a stopped member of etcd or etcd-j.
/// It builds the key index as a member does, and changes nothing.
public final class OfflineUsage {
  private OfflineUsage() {}

  /// @param path a snapshot file, a store's file or a data directory
  /// @param lockNanos how long to wait for an etcd that uses the file; 0 for no limit
  /// @throws OfflineException when there is no store, or it is in use
  /// @throws StorageException when a snapshot file is damaged
  public static StoreUsage of(Path path, long lockNanos) throws OfflineException {
    Path file = Files.isDirectory(path) ? new DataDir(path).db() : path;
    if (Files.isDirectory(path) && Files.notExists(file)) {
      throw new OfflineException(
          "%s is no data directory: %s is missing; for a continuous backup, run `backup restore --snapshot-file` first"
              .formatted(path, file));
    }
    BackupFile.require(file, "stat");
    if (LmdbBackend.isStore(file)) {
      return ofOwnStore(file);
    }
    try (StoreLock _ = StoreLock.take(file, lockNanos);
        BackupFile backup = BackupFile.open(file)) {
      return backup.keys().usage();
    }
  }

  private static StoreUsage ofOwnStore(Path file) throws OfflineException {
    try {
      return StoreExport.readCopy(
          file,
          (copy, _) -> {
            try (KvStore keys = OfflineKeys.open(copy)) {
              return keys.usage();
            }
          });
    } catch (IOException | StorageException e) {
      throw new OfflineException(
          "cannot read a temporary copy of " + file + ": " + e.getMessage(), e);
    }
  }
}
