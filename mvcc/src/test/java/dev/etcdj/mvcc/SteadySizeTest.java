package dev.etcdj.mvcc;

import static dev.etcdj.mvcc.StoreFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.txn.TxnOp;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: without a defragmentation the file stops growing under overwrites and compactions,
/// and a backup adds only what is written meanwhile. Method: real LMDB, with values of the sizes of
/// leases and pods, a tenth of them incompressible.
class SteadySizeTest {
  private static final int KEYS = 400;

  private final Random random = new Random(1);
  private final LmdbBackend backend;
  private final KvStore store;
  private long nanos;

  SteadySizeTest(@TempDir Path folder) {
    backend = LmdbBackend.open(folder, LmdbOptions.DEFAULT, BackendOptions.of(() -> 0, () -> {}));
    KvStore.Options options = new KvStore.Options(1_000, 0, () -> nanos, () -> {});
    store = KvStore.open(backend, new MapLeaseAttachments(), (_, _) -> {}, options);
  }

  @AfterEach
  void close() {
    store.close();
    backend.close();
  }

  private void put(int count) {
    for (int i = 0; i < count; i++) {
      int key = random.nextInt(KEYS);
      byte[] value = new byte[key % 2 == 0 ? 870 : 8_000 + random.nextInt(4_000)];
      byte[] noise = new byte[key % 10 == 9 ? value.length : value.length / 5];
      random.nextBytes(noise);
      System.arraycopy(noise, 0, value, 0, noise.length);
      WriteTxn write = store.beginWrite();
      write.put(
          new TxnOp.Put(bytes("k" + key), ByteString.copyFrom(value), 0, false, false, false));
      write.commit();
    }
    var _ = backend.commit();
    backend.doWork();
  }

  /// Writes, then compacts to the revision of the round before.
  private void rounds(int count) {
    for (int round = 0; round < count; round++) {
      long before = store.revision();
      for (int commit = 0; commit < 4; commit++) {
        put(KEYS / 4);
      }
      WriteTxn write = store.beginWrite();
      var done = store.compact(before, write.batch());
      write.commit();
      while (!done.isDone()) {
        nanos += 10_000_000;
        store.doWork();
        backend.doWork();
      }
    }
  }

  @Test
  void theFileStopsGrowing() {
    rounds(12);
    long steady = backend.sizeBytes();
    rounds(24);
    assertTrue(backend.sizeBytes() < steady * 1.15, steady + " grew to " + backend.sizeBytes());
  }

  /// Each commit copies a dozen pages, which an open read transaction would keep from reuse.
  @Test
  void commitsDuringABackupUseFreedPagesAgain() {
    put(KEYS);
    long before = backend.sizeBytes();
    long usedBefore = backend.sizeInUseBytes();
    try (SlicedView view = store.openSlicedView()) {
      int[] left = {100};
      view.scan(
          Bucket.KEY,
          new byte[0],
          null,
          (_, _) -> {
            put(1);
            return --left[0] > 0;
          });
    }
    long wasted = backend.sizeBytes() - before - (backend.sizeInUseBytes() - usedBefore);
    assertTrue(wasted < 1 << 20, wasted + " bytes");
  }
}
