package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.snapshot.SnapshotSource;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Snapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a receiver gets the bytes that a file would have had, however quick it is, and none
/// keeps a view of the store open. Method: real LMDB and files; a folder that is missing shows
/// whether the disk is used.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StreamedSnapshotTest {
  private static final Snapshot STATE = new Snapshot(7, 2, ConfState.EMPTY, Bytes.EMPTY);
  private static final long PATIENT = TimeUnit.HOURS.toNanos(1);

  private final Random random = new Random(1);
  private final ExecutorService maker = Executors.newSingleThreadExecutor();
  private final Path folder;
  private final LmdbBackend backend;
  private final byte[] expected;

  StreamedSnapshotTest(@TempDir Path store, @TempDir Path folder) throws IOException {
    this.folder = folder;
    backend = LmdbBackend.open(store, LmdbOptions.DEFAULT, BackendOptions.of(() -> 0, () -> {}));
    writeAllRowsAnew();
    expected = receive(BboltSnapshots.write(store, STATE, backend.read()));
  }

  @AfterEach
  void nothingIsLeft() throws IOException {
    maker.close();
    assertEquals(0, backend.openViews());
    backend.close();
    Files.delete(folder);
  }

  @Test
  void aReceiverThatKeepsUpNeedsNoDisk() throws IOException {
    SnapshotSource source = begin(folder.resolve("missing"), PATIENT);
    writeAllRowsAnew();
    assertArrayEquals(expected, receive(source));
  }

  @Test
  void oneThatStandsStillHoldsNoViewAndMissesNothing() throws IOException {
    SnapshotSource source = begin(folder, 0);
    while (backend.openViews() > 0) {
      Thread.yield();
    }
    writeAllRowsAnew();
    assertArrayEquals(expected, receive(source));
  }

  @Test
  void oneThatLeavesEndsTheMaking() {
    SnapshotSource source = begin(folder, PATIENT);
    assertEquals(1, backend.openViews());
    source.close();
  }

  @Test
  void aFileThatCannotBeWrittenFailsTheReceiver() {
    SnapshotSource source = begin(folder.resolve("missing"), 0);
    maker.close();
    assertThrows(IOException.class, () -> receive(source));
  }

  /// LEASE-4
  @Test
  void aBackupHasNoLeaseCheckpointsAndAFollowersCopyHasThem(@TempDir Path files)
      throws IOException {
    Lease lease = Lease.newBuilder().setID(7).setTTL(30).setRemainingTTL(9).build();
    WriteBatch batch = backend.begin();
    batch.put(Bucket.LEASE, RowKeys.lease(7), lease.toByteArray());
    batch.publish();
    assertEquals(lease, firstLease(begin(folder, PATIENT), files.resolve("follower")));
    var taken = new AppliedSnapshot(STATE, backend.read());
    var backup =
        StreamedSnapshot.begin(folder, taken, StoreSnapshot::copyForRestore, PATIENT, maker);
    assertEquals(
        lease.toBuilder().clearRemainingTTL().build(), firstLease(backup, files.resolve("backup")));
  }

  private Lease firstLease(SnapshotSource source, Path file) throws IOException {
    try (BboltReader reader = BboltReader.open(Files.write(file, receive(source)))) {
      BboltReader.Cursor leases = reader.cursor(Bucket.LEASE.text());
      assertTrue(leases.next());
      return Lease.parseFrom(leases.value());
    }
  }

  private SnapshotSource begin(Path in, long patienceNanos) {
    return StreamedSnapshot.begin(
        in, new AppliedSnapshot(STATE, backend.read()), StoreSnapshot::copy, patienceNanos, maker);
  }

  private void writeAllRowsAnew() {
    WriteBatch batch = backend.begin();
    for (int main = 1; main <= 500; main++) {
      byte[] value = new byte[random.nextInt(10_000)];
      random.nextBytes(value);
      batch.put(Bucket.KEY, RevisionKey.encode(main, 0, false), value);
    }
    batch.publish();
    var _ = backend.commit();
    backend.doWork();
  }

  private static byte[] receive(SnapshotSource source) throws IOException {
    try (source) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      source.writeTo(out);
      assertEquals(source.bytes(), out.size());
      return out.toByteArray();
    }
  }
}
