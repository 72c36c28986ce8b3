package dev.etcdj.server.durable.snapshot;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Snapshot;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a snapshot says of which version its storage is, in the row where etcd looks for it
/// (CLUS-131), and a store that takes it over does not keep that row. Method: real files.
class StoreSnapshotTest {
  @TempDir Path folder;

  @Test
  void theStorageVersionIsTheClusters() throws Exception {
    assertEquals(List.of("consistent_index", "storageVersion=3.7.0", "term"), metaWritten("3.7.0"));
    assertEquals(List.of("consistent_index", "term"), metaWritten("3.5.0"));
  }

  /// The clock moves by one each time that it is looked at.
  @Test
  void aReceivedSnapshotIsKeptAndItsFsyncTimed() throws Exception {
    var _ = metaWritten("3.7.0");
    SnapshotFiles files = new SnapshotFiles(folder);
    try (InputStream contents = Files.newInputStream(folder.resolve("3.7.0"))) {
      assertEquals(1, files.receive(7, contents, new AtomicLong()::incrementAndGet));
    }
    assertTrue(files.has(7));
  }

  private List<String> metaWritten(String clusterVersion) throws Exception {
    MemoryBackend backend = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));
    WriteBatch batch = backend.begin();
    Meta.putApplied(batch, 7, 2);
    batch.put(Bucket.CLUSTER, RowKeys.clusterVersion(), clusterVersion.getBytes(US_ASCII));
    batch.publish();
    Path file = folder.resolve(clusterVersion);
    try (var snapshot =
            BboltSnapshots.write(
                folder, new Snapshot(7, 2, ConfState.EMPTY, Bytes.EMPTY), backend.read());
        var out = Files.newOutputStream(file)) {
      snapshot.writeTo(out);
    }
    List<String> rows = new ArrayList<>();
    try (BboltReader reader = BboltReader.open(file)) {
      BboltReader.Cursor meta = reader.cursor("meta");
      while (meta.next()) {
        String key = new String(meta.key(), US_ASCII);
        rows.add(
            key.equals("storageVersion") ? key + "=" + new String(meta.value(), US_ASCII) : key);
      }
    }
    MemoryBackend other = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));
    try (var contents = new SnapshotFiles.FileContents(BboltReader.open(file))) {
      new StoreReplacement(other, contents, other::doWork).run();
    }
    try (ReadView view = other.read()) {
      view.scan(
          Bucket.META,
          new byte[0],
          null,
          (key, _) -> {
            assertFalse(Meta.isStorageVersion(key));
            return true;
          });
    }
    return rows;
  }
}
