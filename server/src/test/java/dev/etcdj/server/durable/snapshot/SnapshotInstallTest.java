package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.Meta;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Snapshot;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a store that has taken over a leader's snapshot ends at the entry that raft knows as
/// the snapshot's, also after a crash; what cannot be taken over is refused before raft hears of
/// it; and what was received for nothing does not stay. Method: real snapshot files.
class SnapshotInstallTest {
  /// What the contents say; two entries without effects follow, of a later term.
  private static final long INDEX = 48;

  private static final byte[] KEY = {1, 2, 3};

  @TempDir Path folder;
  private SnapshotFiles files;
  private byte[] contents = {};

  private final MemoryBackend backend = new MemoryBackend(options());
  private SnapshotInstall install;

  private static BackendOptions options() {
    return BackendOptions.of(() -> 0, () -> {});
  }

  private static void fill(MemoryBackend store, long index, int rows) {
    WriteBatch batch = store.begin();
    for (int row = 0; row < rows; row++) {
      batch.put(Bucket.KEY, ByteBuffer.allocate(8).putLong(row).array(), new byte[1_000]);
    }
    batch.put(Bucket.LEASE, KEY, KEY);
    Meta.putApplied(batch, index, 2);
    batch.publish();
    var done = store.commit();
    store.doWork();
    done.join();
  }

  @BeforeEach
  void takeTheLeadersSnapshot() throws IOException {
    files = new SnapshotFiles(folder);
    install = new SnapshotInstall(backend, files, backend::doWork);
    MemoryBackend leader = new MemoryBackend(options());
    fill(leader, INDEX, 100);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (var taken =
        BboltSnapshots.write(
            folder, new Snapshot(50, 3, ConfState.EMPTY, Bytes.EMPTY), leader.read())) {
      taken.writeTo(out);
    }
    contents = out.toByteArray();
  }

  private void receive(long index, byte[] received) throws IOException {
    files.receive(index, new ByteArrayInputStream(received), () -> 0);
  }

  private List<String> left() throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      return all.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  private static void requireEnd(MemoryBackend store, long index, long term) {
    try (ReadView view = store.read()) {
      assertEquals(index, Meta.consistentIndex(view));
      assertEquals(term, Meta.term(view));
      assertArrayEquals(KEY, view.get(Bucket.LEASE, KEY));
    }
  }

  @Test
  void theStoreEndsWhereRaftKnowsTheSnapshotToEnd() throws IOException {
    receive(50, contents);
    install.install(50, 3);
    MemoryBackend restarted = backend.reopen(options());
    requireEnd(restarted, 50, 3);
    SnapshotInstall after = new SnapshotInstall(restarted, files, () -> {});
    assertTrue(after.finish(50, 3), "the log begins where the store ends");
    assertEquals(List.of(), left());
  }

  @Test
  void aSnapshotThatRaftHasLoggedIsTakenOverAtTheNextStart() throws IOException {
    receive(50, contents);
    receive(60, contents);
    assertTrue(install.finish(50, 3));
    requireEnd(backend, 50, 3);
    assertEquals(List.of(), left());
  }

  @Test
  void whatWasReceivedForNothingGoes() throws IOException {
    fill(backend, 70, 1);
    receive(50, contents);
    receive(90, contents);
    install.removeOutdated(70);
    assertFalse(files.has(50));
    assertTrue(files.has(90), "it may be about to be installed");
    assertTrue(install.finish(70, 2));
    assertEquals(List.of(), left());
    requireEnd(backend, 70, 2);
  }

  @Test
  void whatCannotBeTakenOverIsRefusedAtOnce() throws IOException {
    assertThrows(IOException.class, () -> receive(INDEX - 1, contents), "newer than it may be");
    int refused = 0;
    for (int page = 2; page < contents.length / 4_096; page++) {
      byte[] damaged = contents.clone();
      // The head of a page: its number, what it is, and how many rows it has.
      Arrays.fill(damaged, page * 4_096, page * 4_096 + 16, (byte) 0x55);
      try {
        receive(50, damaged);
        install.install(50, 3);
      } catch (IOException expected) {
        refused++;
      }
    }
    assertTrue(refused > 10, refused + " refusals");
    files.removeUpTo(50);
    assertEquals(List.of(), left());
  }

  @Test
  void anIndexOfTheWrongLengthIsRefusedAtOnce() {
    ByteBuffer bytes = ByteBuffer.wrap(contents.clone()).order(ByteOrder.LITTLE_ENDIAN);
    String name = "consistent_index";
    int key = new String(contents, StandardCharsets.ISO_8859_1).indexOf(name);
    // In front of the rows of a page stand their places: flags, distance, length of key and value.
    int place = key - 16;
    while (bytes.getInt(place + 4) != key - place || bytes.getInt(place + 8) != name.length()) {
      place--;
    }
    bytes.putInt(place + 12, 3);
    IOException refused = assertThrows(IOException.class, () -> receive(50, bytes.array()));
    assertTrue(
        refused.getMessage().endsWith("expected an index of 8 bytes, found 3 bytes"),
        refused.getMessage());
  }
}
