package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.LeaseAttachments;
import dev.etcdj.mvcc.WriteTxn;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.mvcc.schema.NamedRows;
import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a packed snapshot is smaller than the bbolt file and installs the same store; one
/// that is cut off or damaged is refused before raft hears of it. Method: real LMDB and files.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PackedSnapshotTest {
  private static final Snapshot STATE = new Snapshot(7, 2, ConfState.EMPTY, Bytes.EMPTY);
  private static final BackendOptions OPTIONS = BackendOptions.of(() -> 0, () -> {});

  private static final LeaseAttachments NO_LEASES =
      new LeaseAttachments() {
        @Override
        public boolean exists(long lease) {
          return false;
        }

        @Override
        public void attach(ByteString key, long lease) {}

        @Override
        public long leaseOf(ByteString key) {
          return 0;
        }
      };

  private final Random random = new Random(1);
  private final ExecutorService maker = Executors.newSingleThreadExecutor();
  private final Path folder;
  private final SnapshotFiles files;
  private final LmdbBackend backend;
  private final KvStore store;

  PackedSnapshotTest(@TempDir Path storeFolder, @TempDir Path folder) {
    this.folder = folder;
    files = new SnapshotFiles(folder);
    backend = LmdbBackend.open(storeFolder, LmdbOptions.DEFAULT, OPTIONS);
    store =
        KvStore.open(
            backend, NO_LEASES, (_, _) -> {}, new KvStore.Options(1_000, 0, () -> 0, () -> {}));
    WriteBatch batch = backend.begin();
    Meta.putApplied(batch, STATE.index(), STATE.term());
    NamedRows.put(batch, Bucket.AUTH_USERS, ByteString.copyFromUtf8("n".repeat(600)), new byte[3]);
    batch.put(Bucket.LEASE, new byte[8], new byte[] {1, 2});
    batch.publish();
  }

  @AfterEach
  void close() {
    maker.close();
    store.close();
    backend.close();
  }

  /// The values share a text, so that a dictionary is worth training.
  private void put(int count) {
    for (int i = 0; i < count; i++) {
      StringBuilder value = new StringBuilder();
      for (int field = 0; field < (i % 10 == 0 ? 1 : 200); field++) {
        value.append("field-").append(field * 7919L * field).append(" of the object: ");
        value.append(field % 4 == 0 ? random.nextInt() : 0);
      }
      WriteTxn write = store.beginWrite();
      ByteString key = ByteString.copyFromUtf8("key" + i);
      write.put(
          new TxnOp.Put(key, ByteString.copyFromUtf8(value.toString()), 0, false, false, false));
      write.commit();
      if (i % 100 == 50) {
        var _ = backend.commit();
        backend.doWork();
      }
    }
  }

  private static byte[] bytesOf(SnapshotSource source) throws IOException {
    try (source) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      source.writeTo(out);
      return out.toByteArray();
    }
  }

  private byte[] bbolt(Backend of) throws IOException {
    return bytesOf(BboltSnapshots.write(folder, STATE, of.read()));
  }

  private byte[] packed() throws IOException {
    var taken = new AppliedSnapshot(STATE, store.openSlicedView());
    return bytesOf(PackedSnapshot.begin(folder, taken, 0, maker));
  }

  @Test
  void aCopyForAPeerIsPacked() throws IOException {
    put(60);
    assertArrayEquals(packed(), bytesOf(copyForPeer(backend)));
  }

  /// Only the sizes are made up: no test can fill a disk.
  @Test
  void aCopyThatWouldFillTheDiskIsRefused() throws IOException {
    InvocationHandler sizes = (_, _, _) -> 1L << 60;
    Backend huge =
        (Backend)
            Proxy.newProxyInstance(
                Backend.class.getClassLoader(), new Class<?>[] {Backend.class}, sizes);
    String said = assertThrows(StorageException.class, () -> copyForPeer(huge)).getMessage();
    assertTrue(said.contains("has no room for a copy of the store"), said);
    assertEquals(0, backend.openViews());
  }

  private StoreSnapshot copyForPeer(Backend sizes) {
    var taken = new AppliedSnapshot(STATE, store.openSlicedView());
    return StoreSnapshot.writeForPeer(folder, taken, sizes);
  }

  private void receive(byte[] packed) throws IOException {
    files.receive(STATE.index(), new ByteArrayInputStream(packed), () -> 0);
  }

  private byte[] installed(byte[] packed) throws IOException {
    receive(packed);
    try (MemoryBackend target = new MemoryBackend(OPTIONS)) {
      new SnapshotInstall(target, files, target::doWork).install(STATE.index(), STATE.term());
      return bbolt(target);
    }
  }

  @Test
  void installsTheSameStoreFromFewerBytes() throws IOException {
    put(300);
    byte[] packed = packed();
    byte[] expected = bbolt(backend);
    assertArrayEquals(expected, installed(packed));
    assertTrue(packed.length < expected.length / 2, packed.length + " of " + expected.length);
    var taken = new AppliedSnapshot(STATE, store.openSlicedView());
    assertArrayEquals(
        expected, bytesOf(StreamedSnapshot.begin(folder, taken, StoreSnapshot::copy, 0, maker)));
  }

  @Test
  void aDefragmentationMayReplaceTheDictionariesMeanwhile() throws IOException {
    put(1_500);
    try (ReadView view = backend.read()) {
      assertFalse(view.dictionaries().isEmpty());
    }
    AtomicBoolean defragmented = new AtomicBoolean();
    ByteArrayOutputStream packed =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int from, int length) {
            super.write(bytes, from, length);
            if (size() > 400_000 && !defragmented.getAndSet(true)) {
              backend.defragment();
            }
          }
        };
    try (ReadView view = store.openSlicedView()) {
      PackedFormat.write(view, packed);
    }
    assertTrue(packed.size() > 700_000, packed.size() + " bytes");
    assertArrayEquals(bbolt(backend), installed(packed.toByteArray()));
  }

  @Test
  void oneThatIsCutOffOrDamagedIsRefused() throws IOException {
    put(60);
    byte[] packed = packed();
    for (int i = 0; i < 40; i++) {
      int at = i < 13 ? packed.length - 1 - i : random.nextInt(packed.length);
      assertThrows(IOException.class, () -> receive(Arrays.copyOf(packed, at)), "cut at " + at);
      byte[] damaged = packed.clone();
      damaged[at] ^= (byte) (1 << random.nextInt(8));
      assertThrows(IOException.class, () -> receive(damaged), "flipped at " + at);
    }
    assertFalse(files.has(STATE.index()));
  }

  @Test
  void anInstallKeepsTheSendersCompressionUnderItsOwnDictionaryNumbers(@TempDir Path other)
      throws IOException {
    PackedSnapshotTest follower = new PackedSnapshotTest(other, folder);
    try {
      follower.random.setSeed(2);
      follower.put(500);
      put(500);
      receive(packed());
      new SnapshotInstall(follower.backend, files, follower.backend::doWork)
          .install(STATE.index(), STATE.term());
    } finally {
      follower.close();
    }
    try (LmdbBackend reopened = LmdbBackend.open(other, LmdbOptions.DEFAULT, OPTIONS);
        ReadView theirs = reopened.read();
        ReadView ours = backend.read()) {
      assertArrayEquals(bbolt(backend), bbolt(reopened));
      assertEquals(1, ours.dictionaries().size());
      assertArrayEquals(ours.dictionaries().getFirst(), theirs.dictionaries().get(1));
    }
  }
}
