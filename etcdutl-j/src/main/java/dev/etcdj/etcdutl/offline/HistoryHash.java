package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.HashResult;
import dev.etcdj.proto.status.EtcdException;
import java.nio.file.Path;

/// The HashKV that members answer with (KV-110..115), of a backup.
///
/// @param hash unsigned 32 bits
/// @param revision up to which it counts
/// @param compacted revision of the last compaction, -1 for none
public record HistoryHash(int hash, long revision, long compacted) {

  /// @param revision 0 for the newest
  /// @throws OfflineException when there is no such file or revision
  /// @throws dev.etcdj.proto.check.StorageException when the file is damaged
  public static HistoryHash of(Path path, long revision) throws OfflineException {
    try (BackupFile file = BackupFile.open(path)) {
      HashResult result = file.keys().hash(revision);
      return new HistoryHash(result.hash(), result.hashRevision(), result.compactRevision());
    } catch (EtcdException e) {
      throw new OfflineException(e.text().replaceFirst("^etcdserver: ", ""), e);
    }
  }
}
