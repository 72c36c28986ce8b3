package dev.etcdj.simulation.disk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.mvcc.schema.NamedRows;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.server.durable.snapshot.AppliedSnapshot;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotStore;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import dev.etcdj.testkit.SystemCallFault;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Guarantee: the simulation's snapshots behave as files of both formats do, also when the disk
/// fails.
class SnapshotStoreContractTest {
  /// It is too long for a key of LMDB, so the store keeps it under a digest.
  private static final ByteString USER = ByteString.copyFromUtf8("u".repeat(600));

  enum Kind {
    BBOLT,
    PACKED,
    TWIN
  }

  private final MemorySnapshotStore twin = new MemorySnapshotStore();
  private @TempDir Path folder;

  @ParameterizedTest
  @EnumSource
  void removesOnlyOlderSnapshots(Kind kind) throws IOException {
    receive(kind, 9, 1);
    SnapshotStore store = receive(kind, 16, 2);
    store.removeUpTo(9);
    assertFalse(store.has(9));
    assertThrows(StorageException.class, () -> store.open(9, () -> {}));
    assertHolds(2, store.open(16, () -> {}));
    store.removeUpTo(Long.MAX_VALUE);
    assertFalse(store.has(16));
  }

  @ParameterizedTest
  @EnumSource
  void aReaderKeepsASnapshotThatIsReplacedOrRemoved(Kind kind) throws IOException {
    SnapshotStore store = receive(kind, 9, 1);
    SnapshotStore.Contents replaced = store.open(9, () -> {});
    SnapshotStore.Contents removed = receive(kind, 9, 2).open(9, () -> {});
    assertHolds(1, replaced);
    store.removeUpTo(9);
    assertHolds(2, removed);
  }

  @ParameterizedTest
  @EnumSource
  void openingCanBeCancelled(Kind kind) throws IOException {
    SnapshotStore store = receive(kind, 9, 1);
    Runnable cancel =
        () -> {
          throw new CancellationException();
        };
    assertThrows(CancellationException.class, () -> store.open(9, cancel));
    assertHolds(1, store.open(9, () -> {}));
  }

  @ParameterizedTest
  @EnumSource
  void aFailedCallKeepsTheSnapshot(Kind kind) throws IOException {
    SnapshotStore store = receive(kind, 9, 1);
    try (Closeable _ = failNext(kind, "read,pread64")) {
      assertThrows(StorageException.class, () -> store.open(9, () -> {}));
    }
    try (Closeable _ = failNext(kind, "getdents64")) {
      assertThrows(StorageException.class, () -> store.removeUpTo(9));
    }
    assertHolds(1, store.open(9, () -> {}));
  }

  private Closeable failNext(Kind kind, String calls) {
    if (kind == Kind.TWIN) {
      twin.failNextCall(true);
      return () -> {};
    }
    return SystemCallFault.inject(
            calls, "EIO", 1, folder, folder.resolve("0000000000000009.snap.db"))
        ::close;
  }

  /// Stores a snapshot with one user, whose row is `value`.
  private SnapshotStore receive(Kind kind, long index, int value) throws IOException {
    try (MemoryBackend leader = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}))) {
      WriteBatch batch = leader.begin();
      NamedRows.put(batch, Bucket.AUTH_USERS, USER, new byte[] {(byte) value});
      batch.publish();
      if (kind == Kind.TWIN) {
        twin.put(index, MemorySnapshotStore.Snapshot.of(leader.read()));
        return twin;
      }
      SnapshotFiles files = new SnapshotFiles(folder);
      Path sent = folder.resolve("sent");
      if (kind == Kind.PACKED) {
        AppliedSnapshot taken = new AppliedSnapshot(Snapshot.EMPTY, leader.read());
        try (StoreSnapshot packed = StoreSnapshot.writeForPeer(folder, taken, leader)) {
          Files.write(sent, packed.read(0, Integer.MAX_VALUE));
        }
      } else {
        try (ReadView view = leader.read()) {
          StoreSnapshot.copy(view, BboltWriter.create(sent));
        }
      }
      files.receive(index, new ByteArrayInputStream(Files.readAllBytes(sent)), () -> 0);
      Files.delete(sent);
      return files;
    }
  }

  private static void assertHolds(int value, SnapshotStore.Contents contents) {
    try (contents) {
      SnapshotStore.Rows users = contents.rows(Bucket.AUTH_USERS);
      assertTrue(users.next());
      assertArrayEquals(USER.toByteArray(), users.key());
      assertArrayEquals(new byte[] {(byte) value}, users.value());
      assertFalse(users.next());
    }
  }
}
