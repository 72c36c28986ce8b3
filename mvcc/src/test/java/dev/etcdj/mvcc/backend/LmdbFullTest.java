package dev.etcdj.mvcc.backend;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BackendSpace.Kind;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.testkit.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A full map or disk is an answer, never a crash or a loss.
final class LmdbFullTest {
  private static final int VALUE_BYTES = 60_000;

  @TempDir Path directory;
  private final AtomicLong clock = new AtomicLong();
  private final List<BackendSpace> told = new ArrayList<>();
  private long revision;

  private LmdbBackend open(Path where, long mapBytes) {
    BackendOptions options =
        BackendOptions.of(clock::get, () -> {})
            .withListener(
                new BackendListener() {
                  @Override
                  public void failed(StorageException failure) {
                    throw failure;
                  }

                  @Override
                  public void spaceChanged(BackendSpace space) {
                    told.add(space);
                  }
                });
    return LmdbBackend.open(where, new LmdbOptions(mapBytes, 16).withCompression(false), options);
  }

  private CompletableFuture<Void> put(Backend backend) {
    WriteBatch batch = backend.begin();
    batch.put(Bucket.KEY, RevisionKey.encode(++revision, 0, false), new byte[VALUE_BYTES]);
    batch.publish();
    return commit(backend);
  }

  private CompletableFuture<Void> commit(Backend backend) {
    CompletableFuture<Void> done = backend.commit();
    clock.addAndGet(1_000_000_000L);
    backend.doWork();
    return done;
  }

  private static @Nullable Kind shortage(Backend backend) {
    BackendSpace.Shortage shortage = backend.space().shortage();
    return shortage == null ? null : shortage.kind();
  }

  private List<Kind> toldKinds() {
    List<Kind> kinds = new ArrayList<>();
    for (BackendSpace space : told) {
      if (space.shortage() != null) {
        kinds.add(space.shortage().kind());
      }
    }
    return kinds;
  }

  private void checkAllReadable(Backend backend) {
    try (ReadView view = backend.read()) {
      for (long i = 1; i <= revision; i++) {
        assertNotNull(view.get(Bucket.KEY, RevisionKey.encode(i, 0, false)), "revision " + i);
      }
    }
  }

  @Test
  void clientsAreToldBeforeTheMapIsFullAndDeletingHelps() {
    try (LmdbBackend backend = open(directory, 8 << 20)) {
      while (backend.space().shortage() == null) {
        assertTrue(put(backend).isDone());
      }
      assertEquals(Kind.MAP_NEARLY_FULL, shortage(backend));
      for (long i = 1; i <= revision; i++) {
        WriteBatch batch = backend.begin();
        batch.delete(Bucket.KEY, RevisionKey.encode(i, 0, false));
        batch.publish();
        assertTrue(commit(backend).isDone());
      }
      assertNull(backend.space().shortage());
      assertTrue(put(backend).isDone());
      assertEquals(List.of(), told, "no commit has found no room");
    }
  }

  @Test
  void whatAFullMapHoldsBackStaysReadableAndIsNotAcknowledged() {
    long promised;
    try (LmdbBackend backend = open(directory, 4 << 20)) {
      while (put(backend).isDone()) {}
      assertEquals(Kind.MAP_FULL, shortage(backend));
      commit(backend);
      assertEquals(List.of(Kind.MAP_FULL), toldKinds(), "told once, however often it is tried");
      promised = backend.durable;
      assertEquals(revision - 1, promised);
      checkAllReadable(backend);
    }
    try (LmdbBackend backend = open(directory, 64 << 20)) {
      revision = promised;
      checkAllReadable(backend);
      assertNull(backend.space().shortage());
      assertTrue(put(backend).isDone());
    }
  }

  /// The second copy finds no room, by what the disk says beforehand.
  @Test
  void aDefragmentationWithoutRoomChangesNothing() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(directory.resolve("small"), 8)) {
      Path mount = disk.folder();
      try (LmdbBackend backend = open(mount, 64 << 20)) {
        for (int i = 0; i < 70; i++) {
          assertTrue(put(backend).isDone());
        }
        StorageException refused = assertThrows(StorageException.class, backend::defragment);
        assertTrue(refused.getMessage().contains("cannot be defragmented"), refused.getMessage());
        assertTrue(put(backend).isDone());
        checkAllReadable(backend);
      }
      assertEquals(Set.of("db", "db-lock", "db-owner"), names(mount));
    }
  }

  @Test
  void norDoesOneWhoseRoomIsTakenMeanwhile() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(directory.resolve("small"), 8)) {
      Path mount = disk.folder();
      try (LmdbBackend backend = open(mount, 64 << 20)) {
        assertTrue(put(backend).isDone());
      }
      Engine source = LmdbEngine.open(mount, new LmdbOptions(64 << 20, 16), () -> 0);
      Rewrite rewrite = new Rewrite(source, source.successor());
      disk.fill(mount.resolve("other"));
      StorageException refused = assertThrows(StorageException.class, rewrite::copySlice);
      assertTrue(refused.getMessage().contains("its disk is full"), refused.getMessage());
      rewrite.target().close();
      source.close();
      Files.delete(mount.resolve("other"));
      assertEquals(Set.of("db", "db-lock", "db-owner"), names(mount));
    }
  }

  /// What a killed process left must not keep the next one from having room.
  @Test
  void unfinishedCopiesMakeRoom() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(directory.resolve("small"), 8)) {
      Path mount = disk.folder();
      open(mount, 64 << 20).close();
      disk.fill(mount.resolve("db.tmp3"));
      try (LmdbBackend backend = open(mount, 64 << 20)) {
        assertTrue(put(backend).isDone());
        disk.fill(mount.resolve("db.tmp4"));
        backend.defragment();
        assertTrue(put(backend).isDone());
        checkAllReadable(backend);
      }
      assertEquals(Set.of("db", "db-lock", "db-owner"), names(mount));
    }
  }

  private static Set<String> names(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.map(path -> path.getFileName().toString()).collect(Collectors.toSet());
    }
  }

  @Test
  void aFullDiskHoldsCommitsBackUntilThereIsRoom() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(directory.resolve("small"), 8)) {
      Path mount = disk.folder();
      Path ballast = mount.resolve("ballast");
      Files.write(ballast, new byte[3 << 20]);
      try (LmdbBackend backend = open(mount, 64 << 20)) {
        CompletableFuture<Void> held = put(backend);
        while (held.isDone()) {
          held = put(backend);
        }
        assertEquals(Kind.DISK_FULL, shortage(backend));
        put(backend);
        checkAllReadable(backend);
        assertEquals(revision - 2, backend.durable);

        Files.delete(ballast);
        commit(backend);
        assertTrue(held.isDone());
        commit(backend).join();
        assertNull(backend.space().shortage());
        assertEquals(3, told.size());
        assertEquals(List.of(Kind.DISK_NEARLY_FULL, Kind.DISK_FULL), toldKinds());
        assertNull(told.getLast().shortage());
        assertEquals(revision, backend.durable);
      }
      try (LmdbBackend backend = open(mount, 64 << 20);
          ReadView view = backend.read()) {
        assertArrayEquals(
            new byte[VALUE_BYTES], view.get(Bucket.KEY, RevisionKey.encode(revision, 0, false)));
      }
    }
  }
}
