package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.compaction.CompactionMarks;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.durable.snapshot.FileDigest;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.Consumer;

/// The versions of all keys in a snapshot file. It builds no key index, whose memory would grow
/// with the file.
public final class SnapshotKeys implements Closeable {

  private static final int SECTOR_BYTES = 512;

  private final BackupFile file;
  private final ReadView view;

  /// Verifies the digest, unless the file was copied from a data directory and has none.
  public SnapshotKeys(Path path) throws OfflineException, IOException {
    BackupFile.require(path, "open");
    if (Files.size(path) % SECTOR_BYTES == FileDigest.BYTES) {
      try {
        BackupFile.requireDigest(path, (_, _) -> {});
      } catch (OfflineException e) {
        throw new OfflineException(path + " is damaged: " + e.getMessage(), e);
      }
    }

    this.file = BackupFile.open(path);
    if (!file.reader().buckets().contains(Bucket.KEY.text())) {
      file.close();
      throw new OfflineException(path + " is not a snapshot: it has no bucket `key`");
    }
    this.view = new FileBackend(file.reader()).read();
  }

  /// The first revision whose state the file has.
  public long oldest() {
    return Math.max(1, CompactionMarks.read(view).compacted());
  }

  public Set<Long> memberIds() {
    return BackupRestore.memberIds(view);
  }

  /// Passes on every version in revision order. That of a delete has only a key and a revision.
  ///
  /// @return the newest revision
  public long read(Consumer<KeyValue> versions) throws IOException {
    long newest = oldest();
    for (BboltReader.Cursor row = file.reader().cursor(Bucket.KEY.text()); row.next(); ) {
      long written = RevisionKey.main(row.key());
      newest = Math.max(newest, written);
      versions.accept(KeyValue.newBuilder().mergeFrom(row.value()).setModRevision(written).build());
    }
    return newest;
  }

  @Override
  public void close() throws IOException {
    try (file) {
      view.close();
    }
  }
}
