package dev.etcdj.etcdutl.offline;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.compaction.CompactionMarks;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.durable.snapshot.FileDigest;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// The keys under a prefix at one revision of a snapshot file, in key order. It sorts on disk
/// instead of building the key index, whose memory grows with the file.
public final class SnapshotKeys implements Closeable {
  private static final long RUN_BYTES = 16 << 20;
  private static final int SECTOR_BYTES = 512;

  private final Path path;
  private final BackupFile file;
  private final ReadView view;
  private final LatestRows rows;

  /// Verifies the digest, unless the file was copied from a data directory and has none.
  ///
  /// @param scratch a folder that the caller deletes
  public SnapshotKeys(Path path, Path scratch) throws OfflineException, IOException {
    BackupFile.require(path, "open");
    if (Files.size(path) % SECTOR_BYTES == FileDigest.BYTES) {
      try {
        BackupFile.requireDigest(path, (_, _) -> {});
      } catch (OfflineException e) {
        throw new OfflineException(path + " is damaged: " + e.getMessage(), e);
      }
    }
    this.path = path;
    this.file = BackupFile.open(path);
    this.view = new FileBackend(file.reader()).read();
    this.rows = new LatestRows(scratch, RUN_BYTES);
  }

  /// Chooses the keys that [#next] returns. Call it once.
  ///
  /// @param revision 0 for the newest
  /// @param progress is told the number of rows read
  /// @return the revision chosen
  /// @throws OfflineException if the file does not have that revision
  public long select(ByteString prefix, long revision, LongConsumer progress)
      throws OfflineException, IOException {
    if (!file.reader().buckets().contains(Bucket.KEY.text())) {
      throw new OfflineException(path + " is not a snapshot: it has no bucket `key`");
    }
    long oldest = Math.max(1, CompactionMarks.read(view).compacted());
    long newest = oldest;
    long count = 0;
    for (BboltReader.Cursor row = file.reader().cursor(Bucket.KEY.text()); row.next(); ) {
      long written = RevisionKey.main(row.key());
      newest = Math.max(newest, written);
      ByteString key = KeyValue.parseFrom(row.value()).getKey();
      if ((revision == 0 || written <= revision) && key.startsWith(prefix)) {
        rows.add(key, ByteString.copyFrom(row.key()));
      }
      progress.accept(++count);
    }
    if (revision != 0 && (revision < oldest || revision > newest)) {
      throw new OfflineException(
          "%s does not have revision %d: give a --revision from %d to %d"
              .formatted(path, revision, oldest, newest));
    }
    return revision == 0 ? newest : revision;
  }

  /// Returns null after the last key.
  public @Nullable KeyValue next() throws IOException {
    for (ByteString row = rows.next(); row != null; row = rows.next()) {
      byte[] key = row.toByteArray();
      if (!RevisionKey.isTombstone(key)) {
        return KeyValue.parseFrom(Objects.requireNonNull(view.get(Bucket.KEY, key)));
      }
    }
    return null;
  }

  @Override
  public void close() throws IOException {
    try (file;
        view) {
      rows.close();
    }
  }
}
