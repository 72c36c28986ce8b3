package dev.etcdj.etcdutl.offline;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.schema.RevisionKey;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/// What a backup holds.
///
/// @param hash unsigned 32 bits, over everything in it
/// @param revision of its newest change, 0 when it has none
/// @param keys that exist at that revision
/// @param version of its storage; empty: 3.5 or older
public record BackupStatus(int hash, long revision, long keys, long bytes, String version) {

  /// Reads everything in the file, so that damage to its structure comes to light.
  ///
  /// @throws OfflineException when there is no such file
  /// @throws dev.etcdj.proto.check.StorageException when it is damaged
  public static BackupStatus of(Path path) throws OfflineException {
    try (BackupFile file = BackupFile.open(path)) {
      BboltReader reader = file.reader();
      // Refuses rows that are none, which the loop below relies on.
      long keys = file.keys().keyCount();
      CRC32C crc = new CRC32C();
      String version = "";
      long revision = 0;
      for (String bucket : reader.buckets()) {
        crc.update(bucket.getBytes(UTF_8));
        BboltReader.Cursor row = reader.cursor(bucket);
        while (row.next()) {
          crc.update(row.key());
          crc.update(row.value());
          if (bucket.equals(Bucket.KEY.text())) {
            revision = RevisionKey.main(row.key());
          } else if (bucket.equals(Bucket.META.text()) && Meta.isStorageVersion(row.key())) {
            version = new String(row.value(), UTF_8);
          }
        }
      }
      return new BackupStatus((int) crc.getValue(), revision, keys, reader.sizeBytes(), version);
    }
  }
}
