package dev.etcdj.mvcc.backend;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.testkit.SystemCallFault;
import dev.etcdj.testkit.disk.FaultyDevice.Fault;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The contract on disk.
@NullUnmarked
final class LmdbBackendTest extends BackendFaultsContractTest {
  private static final int ROUNDS = 5;
  private static final int READERS = 4;

  @TempDir Path root;
  private Path directory;
  private int directories;

  @Override
  BatchedBackend open(BackendOptions options) {
    try {
      directory = Files.createDirectory(root.resolve("snap" + ++directories));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return LmdbBackend.open(directory, LmdbOptions.DEFAULT, options);
  }

  @Override
  BatchedBackend reopen(BackendOptions options) {
    return LmdbBackend.open(directory, LmdbOptions.DEFAULT, options);
  }

  @Override
  BatchedBackend crashAndReopen(BackendOptions options) {
    ((LmdbBackend) backend).abandon();
    return reopen(options);
  }

  /// strace cannot fail a call after its effect, so here both errors are a failed sync of the
  /// pages.
  @Override
  void withFault(Fault fault, Runnable work) {
    Path db = directory.resolve("db");
    Path copy = directory.resolve("db.tmp1");
    SystemCallFault injected =
        fault == Fault.NO_SPACE
            ? SystemCallFault.inject("pwrite64,writev", "ENOSPC", 1, db, copy)
            : SystemCallFault.inject("fdatasync", "EIO", 1, db, copy);
    try (injected) {
      work.run();
    }
    assertTrue(injected.wasInjected());
  }

  @Test
  void publishWaitsWhileTwoBatchesAreFull() throws InterruptedException {
    backend.close();
    backend = open(options().withCadence(1, INTERVAL_NANOS));
    put(Bucket.META, "a", "1");
    put(Bucket.META, "b", "2");
    Thread publisher = Thread.ofPlatform().start(() -> put(Bucket.META, "c", "3"));
    while (publisher.getState() != Thread.State.WAITING) {
      Thread.onSpinWait();
    }
    assertNull(get(Bucket.META, "c"));
    assertTrue(backend.doWork());
    publisher.join();
    assertEquals("3", get(Bucket.META, "c"));
    assertEquals(1, backend.durable);
  }

  @Test
  void aCommitShowsProgressForEachRow() {
    long before = backend.commitProgress();
    put(Bucket.META, "a", "1");
    put(Bucket.META, "b", "2");
    assertEquals(before, backend.commitProgress());
    commitNow();
    assertEquals(before + 2, backend.commitProgress());
  }

  @Test
  void moreViewsAreOpenThanThePoolKeeps() {
    put(Bucket.META, "a", "1");
    commitNow();
    List<ReadView> views = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      views.add(backend.read());
    }
    put(Bucket.META, "a", "2");
    commitNow();
    for (ReadView view : views) {
      assertEquals("1", get(view, Bucket.META, "a"));
      view.close();
    }
    assertEquals("2", get(Bucket.META, "a"));
  }

  /// A reader that is given back or renewed must not outlive the environment it belongs to, which
  /// ends with each defragmentation, and with the backend.
  @Test
  void viewsComeAndGoWhileEnvironmentsEnd() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      put(Bucket.META, "a", "0");
      commitNow();
      CountDownLatch reading = new CountDownLatch(READERS);
      List<CompletableFuture<Void>> readers = new ArrayList<>();
      for (int i = 0; i < READERS; i++) {
        readers.add(
            CompletableFuture.runAsync(
                () -> readUntilClosed(reading), task -> Thread.ofPlatform().start(task)));
      }
      reading.await();
      for (int i = 0; i < 5; i++) {
        put(Bucket.META, "a", "" + i);
        commitNow();
        backend.defragment();
      }
      backend.close();
      for (CompletableFuture<Void> reader : readers) {
        reader.join();
      }
      assertEquals(0, backend.openViews());
      backend = reopen(options()); // refused while an environment is open
      assertEquals("4", get(Bucket.META, "a"));
    }
  }

  private void readUntilClosed(CountDownLatch reading) {
    BatchedBackend from = backend;
    int views = 0;
    while (true) {
      try (ReadView view = from.read()) {
        assertNotNull(get(view, Bucket.META, "a"));
      } catch (StorageException closed) {
        assertTrue(closed.getMessage().contains("backend is closed"), closed.getMessage());
        return;
      }
      if (++views == 10) {
        reading.countDown();
      }
    }
  }

  /// Readers keep a cursor on the rows of keys, from one commit to the next.
  @Test
  void findsRowsOfManyPagesInAnyOrder() {
    Random random = new Random(1);
    byte[][] rows = new byte[3_000][];
    for (int round = 0; round < 20; round++) {
      WriteBatch batch = backend.begin();
      for (int i = 0; i < 500; i++) {
        int at = random.nextInt(rows.length);
        byte[] key = RevisionKey.encode(at + 1, 0, false);
        if (rows[at] == null || random.nextBoolean()) {
          rows[at] = new byte[1 + random.nextInt(200)];
          batch.put(Bucket.KEY, key, rows[at]);
        } else {
          rows[at] = null;
          batch.delete(Bucket.KEY, key);
        }
      }
      batch.publish();
      commitNow();
      try (ReadView view = backend.read()) {
        int at = 0;
        for (int i = 0; i < 2_000; i++) {
          at = random.nextInt(4) == 0 ? random.nextInt(rows.length) : (at + 1) % rows.length;
          assertArrayEquals(
              rows[at], view.get(Bucket.KEY, RevisionKey.encode(at + 1, 0, false)), "row " + at);
        }
      }
    }
  }

  /// A reader in the pool must not keep the pages of its old snapshot: the file would grow with
  /// every commit.
  @Test
  void overwritingDoesNotMakeTheFileGrowForEver() {
    ReadView one = backend.read();
    ReadView other = backend.read();
    one.close();
    other.close();
    long settled = 0;
    for (int round = 0; round < 200; round++) {
      WriteBatch batch = backend.begin();
      for (int i = 0; i < 50; i++) {
        batch.put(Bucket.LEASE, bytes("lease" + i), new byte[1000]);
      }
      batch.publish();
      commitNow();
      assertNotNull(get(Bucket.LEASE, "lease7"));
      settled = round == 20 ? backend.sizeBytes() : settled;
    }
    assertEquals(settled, backend.sizeBytes());
  }

  @Test
  void tellsHowLongACommitTookAndWhoReads() {
    backend.close();
    List<CommitTimes> times = new ArrayList<>();
    AtomicLong nanos = new AtomicLong();
    backend =
        LmdbBackend.open(
            directory,
            LmdbOptions.DEFAULT,
            BackendOptions.of(nanos::incrementAndGet, () -> {})
                .withListener(
                    new BackendListener() {
                      @Override
                      public void failed(StorageException failure) {}

                      @Override
                      public void committed(CommitTimes each) {
                        times.add(each);
                      }
                    }));
    WriteBatch batch = backend.begin();
    batch.put(Bucket.KEY, bytes("k"), bytes("v"));
    batch.publish();
    commitNow();
    // The clock moves by one each time that it is looked at.
    assertEquals(List.of(new CommitTimes(1, 1, 1)), times);
    assertEquals(0, backend.openViews());
    try (ReadView first = backend.read();
        ReadView _ = backend.read()) {
      assertEquals(2, backend.openViews());
      assertNotNull(first.get(Bucket.KEY, bytes("k")));
    }
    assertEquals(0, backend.openViews());
  }

  /// Else whoever waits for the next commit would wait for ever.
  @Test
  void anErrorInACommitEndsTheBackend() {
    backend.close();
    OutOfMemoryError error = new OutOfMemoryError("planted");
    List<StorageException> told = new ArrayList<>();
    backend =
        reopen(
            options()
                .withListener(
                    new BackendListener() {
                      @Override
                      public void failed(StorageException failure) {
                        told.add(failure);
                      }

                      @Override
                      public void committed(CommitTimes times) {
                        throw error;
                      }
                    }));
    put(Bucket.META, "a", "1");
    var _ = backend.commit();
    assertSame(error, assertThrows(OutOfMemoryError.class, backend::doWork));
    assertTrue(backend.commit().isCompletedExceptionally());
    assertThrows(StorageException.class, () -> put(Bucket.META, "b", "2"));
    assertSame(error, told.getFirst().getCause());
  }

  /// Readers tell by the state's number which batches a snapshot holds, so each commit must raise
  /// it by one, also one that changes nothing.
  @Test
  void everyCommitRaisesTheStateByOne() {
    backend.close();
    LmdbEngine engine = LmdbEngine.open(directory, LmdbOptions.DEFAULT, () -> 0);
    long id = engine.durableState().id();
    MemtableBuilder nothing = new MemtableBuilder();
    MemtableBuilder noEffect = new MemtableBuilder();
    noEffect.change(Bucket.LEASE, bytes("absent"), null);
    MemtableBuilder something = new MemtableBuilder();
    something.change(Bucket.KEY, bytes("k"), bytes("v"));
    Engine.Snapshot before = engine.read(id, id);
    assertNotNull(before);
    for (MemtableBuilder batch : List.of(nothing, noEffect, something, noEffect)) {
      assertInstanceOf(Engine.Committed.class, engine.commit(batch.view(1)));
      id++;
      assertEquals(id, engine.durableState().id());
      assertNull(engine.read(id - 1, id - 1), "only the newest is to be had");
      Engine.Snapshot newest = engine.read(id, id);
      assertNotNull(newest);
      newest.release();
    }
    assertNull(before.get(Bucket.KEY, bytes("k")));
    before.release();
    engine.close();
    backend = reopen(options());
  }
}
