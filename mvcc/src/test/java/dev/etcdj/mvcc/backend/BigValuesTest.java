package dev.etcdj.mvcc.backend;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: big values use the free pages of a file that has no runs of them, and are read,
/// replaced, deleted and verified like any others.
///
/// Method: a real store in which every second page is free, beside a map.
@EnabledIfSystemProperty(named = "slow", matches = ".*")
class BigValuesTest {
  private static final int MIB = 1 << 20;
  private static final int PAGE_ROWS = 8_192;
  private static final int PIECE_BYTES = 4_080;

  @TempDir Path folder;
  private final Random random = new Random(1);
  private final TreeMap<Integer, byte[]> model = new TreeMap<>();
  private Backend backend;
  private int next;

  @BeforeEach
  void freeEverySecondPage() {
    backend = open();
    commit(
        batch -> {
          while (next < PAGE_ROWS) {
            put(batch, next++, 4_000);
          }
        });
    commit(
        batch -> {
          for (int row = 0; row < PAGE_ROWS; row += 2) {
            delete(batch, row);
          }
        });
    // Pages that a commit frees can be used by the one after the next.
    for (int i = 0; i < 3; i++) {
      append(100_000);
    }
  }

  @AfterEach
  void close() {
    backend.close();
  }

  private Backend open() {
    return open(folder, LmdbOptions.DEFAULT.mapBytes());
  }

  private static Backend open(Path in, long mapBytes) {
    return LmdbBackend.open(
        in, new LmdbOptions(mapBytes, 16, true), BackendOptions.of(() -> 0, () -> {}));
  }

  private static byte[] key(int row) {
    return ByteBuffer.allocate(4).putInt(row).array();
  }

  private void put(WriteBatch batch, int row, int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    batch.put(Bucket.KEY, key(row), value);
    model.put(row, value);
  }

  private void delete(WriteBatch batch, int row) {
    batch.delete(Bucket.KEY, key(row));
    model.remove(row);
  }

  private int append(int bytes) {
    commit(batch -> put(batch, next, bytes));
    return next++;
  }

  private void commit(Consumer<WriteBatch> changes) {
    WriteBatch batch = backend.begin();
    changes.accept(batch);
    batch.publish();
    CompletableFuture<Void> durable = backend.commit();
    backend.doWork();
    durable.join();
  }

  /// By each way there is to read.
  private void assertRows() {
    try (ReadView view = backend.read()) {
      PinnedValues pinned = new PinnedValues();
      model.keySet().forEach(row -> assertTrue(view.pin(Bucket.KEY, key(row), pinned)));
      List<byte[]> scanned = new ArrayList<>();
      view.scan(Bucket.KEY, new byte[0], null, (_, value) -> scanned.add(value));
      List<byte[]> lent = new ArrayList<>();
      view.scanLent(
          Bucket.KEY, new byte[0], null, (_, value, n) -> lent.add(Arrays.copyOf(value, n)));
      assertEquals(List.of(model.size(), model.size()), List.of(scanned.size(), lent.size()));
      int at = 0;
      for (Map.Entry<Integer, byte[]> row : model.entrySet()) {
        assertArrayEquals(row.getValue(), view.get(Bucket.KEY, key(row.getKey())));
        assertArrayEquals(row.getValue(), scanned.get(at));
        assertArrayEquals(row.getValue(), lent.get(at));
        assertEquals(row.getValue().length, pinned.length(at));
        assertEquals(ByteBuffer.wrap(row.getValue()), pinned.get(at++));
      }
    }
  }

  @Test
  void theyFillSingleFreePages() {
    long before = backend.sizeBytes();
    for (int i = 0; i < 10; i++) {
      append(MIB);
    }
    assertEquals(before, backend.sizeBytes());
    assertRows();
    backend.close();
    backend = open();
    assertRows();
  }

  @Test
  void theFileGrowsOnlyWhenLittleIsFree() {
    for (int i = 0; i < 40; i++) {
      append(MIB);
    }
    long free = backend.sizeBytes() - backend.sizeInUseBytes();
    assertTrue(free <= backend.sizeBytes() / 8, free + " of " + backend.sizeBytes());
    assertRows();
  }

  @Test
  void everyLengthAroundAPieceComesBack() {
    for (int pieces = 0; pieces <= 2; pieces++) {
      for (int more = pieces == 0 ? 0 : -5; more <= 12; more++) {
        append(pieces * PIECE_BYTES + more);
      }
    }
    assertRows();
  }

  @Test
  void theirPiecesGoWithThem() {
    long before = backend.sizeInUseBytes();
    int deleted = append(MIB);
    int shortened = append(MIB);
    int madeSmall = append(MIB);
    backend.close();
    backend = open();
    commit(
        batch -> {
          delete(batch, deleted);
          put(batch, shortened, 10_000);
          put(batch, madeSmall, 8);
        });
    assertTrue(backend.sizeInUseBytes() < before + MIB / 10);
    try (ReadView view = backend.read()) {
      assertNull(view.get(Bucket.KEY, key(deleted)));
    }
    assertRows();
  }

  @Test
  void changesAllOverAgreeWithAMap() {
    for (int round = 0; round < 50; round++) {
      commit(
          batch -> {
            for (int i = 0; i < 10; i++) {
              int row = PAGE_ROWS + random.nextInt(100);
              if (random.nextInt(3) == 0) {
                delete(batch, row);
              } else {
                put(batch, row, random.nextInt(30_000));
              }
            }
          });
    }
    assertRows();
    long split = backend.sizeInUseBytes();
    backend.defragment();
    assertRows();
    assertTrue(split < backend.sizeInUseBytes() + MIB, "pieces were left behind");
  }

  @Test
  void oneThatFindsNoRoomLeavesNoPieces() {
    int kept = append(MIB);
    long file = backend.sizeBytes();
    backend.close();
    backend = open(folder, file + MIB);
    for (int i = 0; i < 3; i++) {
      append(100_000);
    }
    long used = backend.sizeInUseBytes();

    WriteBatch batch = backend.begin();
    batch.delete(Bucket.KEY, key(kept));
    byte[] tooLarge = new byte[30 * MIB];
    random.nextBytes(tooLarge);
    batch.put(Bucket.KEY, key(next), tooLarge);
    batch.publish();
    CompletableFuture<Void> durable = backend.commit();
    backend.doWork();
    assertFalse(durable.isDone());
    backend.close();

    backend = open();
    assertEquals(used, backend.sizeInUseBytes());
    assertRows();
  }

  @Test
  void aTurnedBitInAPieceIsFound() throws IOException {
    int row = append(MIB);
    backend.close();
    Path file = folder.resolve("db");
    byte[] bytes = Files.readAllBytes(file);
    String part = new String(model.get(row), 5 * PIECE_BYTES, 16, StandardCharsets.ISO_8859_1);
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf(part)] ^= 1;
    Files.write(file, bytes);

    backend = open();
    try (ReadView view = backend.read()) {
      String said =
          assertThrows(StorageException.class, () -> view.get(Bucket.KEY, key(row))).getMessage();
      assertTrue(said.contains("is damaged") && said.contains("in its value"), said);
    }
  }
}
