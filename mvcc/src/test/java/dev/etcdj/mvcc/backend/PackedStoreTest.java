package dev.etcdj.mvcc.backend;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.LeaseAttachments;
import dev.etcdj.mvcc.hash.RowHash;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;

/// Guarantee: format 3 gives back the bytes that were put, takes less space for them, finds every
/// flipped bit, and opens without reading values.
///
/// Method: a real store beside a map. Values share phrases with each other but repeat little within
/// themselves, so that only a dictionary makes them small.
final class PackedStoreTest {
  private static final LmdbOptions QUICK = LmdbOptions.DEFAULT.withUnsafeNoFsync(true);

  /// Enough values of 8 KB for the first dictionary, and some that use it.
  private static final int TRAINED_ROWS = 400;

  @TempDir Path folder;
  private final Random random = new Random(1);
  private final TreeMap<Long, byte[]> model = new TreeMap<>();
  private LmdbBackend backend;
  private long revision = 1;

  @BeforeEach
  void open() {
    open(QUICK);
  }

  private void open(LmdbOptions options) {
    backend = LmdbBackend.open(folder, options, BackendOptions.of(() -> 0, () -> {}));
  }

  private void reopen(LmdbOptions options) {
    backend.close();
    open(options);
  }

  @AfterEach
  void close() {
    backend.close();
  }

  private static byte[] key(long main) {
    return RevisionKey.encode(main, 0, false);
  }

  /// Phrases of 100 hexadecimal digits, out of 200.
  private byte[] phrases(int bytes) {
    byte[] value = new byte[bytes];
    Random phrase = new Random();
    for (int i = 0; i < bytes; i++) {
      if (i % 100 == 0) {
        phrase.setSeed(random.nextInt(200));
      }
      value[i] = (byte) Character.forDigit(phrase.nextInt(16), 16);
    }
    return value;
  }

  private byte[] noise(int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    return value;
  }

  /// Every third key has lease 7.
  private long put(byte[] value) {
    long main = ++revision;
    byte[] name = ("key" + main).getBytes(ISO_8859_1);
    long lease = main % 3 == 0 ? 7 : 0;
    model.put(main, WireKeyValue.encode(name, main, main, 1, ByteString.copyFrom(value), lease));
    WriteBatch batch = backend.begin();
    batch.put(Bucket.KEY, key(main), model.get(main));
    batch.publish();
    return main;
  }

  private void putPhrases(int rows) {
    for (int i = 0; i < rows; i++) {
      put(phrases(8_000));
    }
    commit();
  }

  private void commit() {
    CompletableFuture<Void> durable = backend.commit();
    backend.doWork();
    durable.join();
  }

  private long savedBytes() {
    return backend.logicalSizeBytes() - backend.sizeInUseBytes();
  }

  private List<byte[]> dictionaries() {
    try (ReadView view = backend.read()) {
      return view.dictionaries();
    }
  }

  /// By each way there is to read.
  private void assertRows() {
    try (ReadView view = backend.read();
        RowUnpacker unpacker = new RowUnpacker(view.dictionaries())) {
      List<byte[]> scanned = new ArrayList<>();
      List<byte[]> lent = new ArrayList<>();
      List<byte[]> unpacked = new ArrayList<>();
      RowHash ofHeads = new RowHash();
      byte[] first = {};
      view.scan(Bucket.KEY, first, null, (_, value) -> scanned.add(value));
      view.scanLent(Bucket.KEY, first, null, (_, value, n) -> lent.add(Arrays.copyOf(value, n)));
      view.scanPacked(first, null, (_, row, n) -> unpacked.add(unpacker.unpack(row, n)));
      view.scanHeads(
          first,
          null,
          (key, head) -> {
            ofHeads.add(key, head);
            return true;
          });
      for (List<byte[]> values : List.of(scanned, lent, unpacked)) {
        assertArrayEquals(model.values().toArray(), values.toArray());
      }
      RowHash ofValues = new RowHash();
      PinnedValues pinned = new PinnedValues();
      model.forEach(
          (main, value) -> {
            assertArrayEquals(value, view.get(Bucket.KEY, key(main)));
            assertTrue(view.pin(Bucket.KEY, key(main), pinned));
            assertEquals(value.length, pinned.length(pinned.size() - 1));
            assertEquals(ByteBuffer.wrap(value), pinned.get(pinned.size() - 1));
            ofValues.add(key(main), value, value.length);
          });
      assertEquals(ofValues.value(), ofHeads.value());
    }
  }

  @Test
  void valuesOfAllKindsAndLengthsComeBack() {
    for (int around : new int[] {8, PackedRow.SMALL_BODY_BYTES, 2_010, 4_080, 8_160, 70_000}) {
      for (int bytes = around - 8; bytes <= around + 2; bytes++) {
        put(noise(bytes));
        put(phrases(bytes));
        put(new byte[bytes]);
      }
    }
    assertRows();
    commit();
    assertRows();
    reopen(QUICK);
    assertRows();
  }

  @Test
  void aDictionaryIsTrainedAndKept() {
    putPhrases(TRAINED_ROWS);
    assertEquals(1, dictionaries().size());
    reopen(QUICK);
    long before = backend.sizeInUseBytes();
    putPhrases(200);
    long bytesPerRow = (backend.sizeInUseBytes() - before) / 200;
    // Without a dictionary such a value takes a page.
    assertTrue(bytesPerRow < 1_500, bytesPerRow + " bytes");
    assertRows();
  }

  @Test
  void smallAndIncompressibleValuesAreStoredAsTheyAre() {
    put(new byte[300]);
    put(noise(50_000));
    commit();
    assertEquals(0, savedBytes());
  }

  @Test
  void compressionCanBeSwitchedOffAndOn() {
    putPhrases(TRAINED_ROWS);
    long saved = savedBytes();
    assertTrue(saved > TRAINED_ROWS * 4_000L, saved + " bytes");
    reopen(QUICK.withCompression(false));
    putPhrases(10);
    assertEquals(saved, savedBytes());
    assertRows();
    reopen(QUICK);
    putPhrases(10);
    assertTrue(savedBytes() > saved);
    assertRows();
    reopen(QUICK.withCompression(false));
    backend.defragment();
    assertEquals(0, savedBytes());
    assertRows();
  }

  @Test
  void deletedRowsLeaveNothing() {
    long empty = backend.sizeInUseBytes();
    putPhrases(100);
    put(noise(100_000));
    commit();
    WriteBatch batch = backend.begin();
    model.keySet().forEach(main -> batch.delete(Bucket.KEY, key(main)));
    batch.publish();
    commit();
    assertEquals(empty, backend.sizeInUseBytes());
    assertEquals(0, savedBytes());
  }

  @Test
  void formatTwoGoesOnUntilADefragmentationConvertsIt() {
    backend.close();
    setFormat("2");
    open();
    putPhrases(TRAINED_ROWS);
    reopen(QUICK);
    assertEquals(StoreFormat.V2, backend.format());
    assertRows();
    long before = backend.sizeInUseBytes();
    backend.defragment();
    assertEquals(StoreFormat.V3, backend.format());
    assertTrue(backend.sizeInUseBytes() < before / 2);
    assertRows();
    reopen(QUICK);
    assertRows();
  }

  @Test
  void anUnknownFormatIsRefused() {
    backend.close();
    setFormat("4.0");
    String said = assertThrows(StorageException.class, this::open).getMessage();
    assertTrue(said.contains("format '4.0', by a newer version"), said);
  }

  private void setFormat(String format) {
    try (Env<ByteBuffer> env =
        Env.create().setMaxDbs(1).open(folder.resolve("db").toFile(), EnvFlags.MDB_NOSUBDIR)) {
      env.openDbi("etcdj")
          .put(
              LmdbFile.direct("format".getBytes(ISO_8859_1)),
              LmdbFile.direct(format.getBytes(ISO_8859_1)));
    }
  }

  private byte[] packed(long main) {
    List<byte[]> rows = new ArrayList<>();
    try (ReadView view = backend.read()) {
      view.scanPacked(key(main), null, (_, row, n) -> !rows.add(Arrays.copyOf(row, n)));
    }
    return rows.getFirst();
  }

  /// Where the file has these bytes. Tests that ask made one commit, so there is no older copy.
  private int find(byte[] bytes, int from, int to) throws IOException {
    String part = new String(bytes, from, to - from, ISO_8859_1);
    int at = Files.readString(folder.resolve("db"), ISO_8859_1).indexOf(part);
    assertTrue(at > 0);
    return at;
  }

  private void flip(long at, int bit) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(folder.resolve("db").toFile(), "rw")) {
      file.seek(at);
      int old = file.read();
      file.seek(at);
      file.write(old ^ (1 << bit));
    }
  }

  /// The file is changed under the open store, whose map shows it at once.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFlippedBitAnywhereInACompressedRowIsFound(boolean blob) throws IOException {
    for (int i = 0; i < TRAINED_ROWS; i++) {
      put(phrases(8_000));
    }
    put(phrases(blob ? 20_000 : 4_000));
    reopen(QUICK);
    byte[] row = packed(revision);
    PackedRow header = PackedRow.parse(row, row.length);
    assertTrue(header.compressed() && header.dictionary() == 1, header.toString());
    assertEquals(blob, Blobs.takes(key(revision), header), header.toString());
    int head = find(row, 0, header.bodyAt());
    int body = find(row, header.bodyAt(), row.length);
    for (int i = 0; i < row.length; i++) {
      int at = i < header.bodyAt() ? head + i : body + i - header.bodyAt();
      flip(at, i % 8);
      try (ReadView view = backend.read()) {
        String said =
            assertThrows(StorageException.class, () -> view.get(Bucket.KEY, key(revision)))
                .getMessage();
        assertTrue(said.contains("is damaged: bucket key"), said);
        assertThrows(
            StorageException.class, () -> view.scanPacked(key(revision), null, (_, _, _) -> true));
      }
      flip(at, i % 8);
    }
    assertRows();
  }

  @Test
  void aFlippedBitInADictionaryIsFoundAtTheStart() throws IOException {
    putPhrases(TRAINED_ROWS);
    byte[] dictionary = dictionaries().getFirst();
    backend.close();
    int begin = find(dictionary, 0, dictionary.length);
    for (int offset : new int[] {0, 9, dictionary.length / 2, dictionary.length + 3}) {
      flip(begin + offset, 2);
      String said = assertThrows(StorageException.class, this::open).getMessage();
      assertTrue(said.contains("is damaged: dictionary 01"), said);
      flip(begin + offset, 2);
    }
    open();
    assertRows();
  }

  @ParameterizedTest
  @ValueSource(strings = {"key", "lease", "blobs", "dictionaries"})
  void aFlippedBitInTheNameOfADatabaseIsFoundAtTheStart(String name) throws IOException {
    putPhrases(1);
    backend.close();
    String all = Files.readString(folder.resolve("db"), ISO_8859_1);
    // A node of LMDB has the length of its key, 2 bytes, just before the key.
    String node = (char) name.length() + "\0" + name;
    for (int at = all.indexOf(node); at >= 0; at = all.indexOf(node, at + 1)) {
      flip(at + node.length() - 1, 0);
    }
    String said = assertThrows(StorageException.class, this::open).getMessage();
    assertTrue(said.contains("is damaged: database"), said);
  }

  /// A commit that is repeated must write the dictionary that its first attempt trained.
  @Test
  void aDictionaryOutlivesACommitThatIsAborted() {
    backend.close();
    LmdbEngine engine = LmdbEngine.open(folder, new LmdbOptions(4 << 20, 16, true), () -> 0);
    MemtableBuilder tooLarge = new MemtableBuilder();
    for (int i = 0; i < TRAINED_ROWS; i++) {
      tooLarge.change(Bucket.KEY, key(i), phrases(8_000));
    }
    tooLarge.change(Bucket.KEY, key(TRAINED_ROWS), noise(4 << 20));
    assertTrue(engine.commit(tooLarge.view(1)) instanceof Engine.NoRoom);
    MemtableBuilder small = new MemtableBuilder();
    model.put(1L, phrases(8_000));
    small.change(Bucket.KEY, key(1), model.get(1L));
    assertTrue(engine.commit(small.view(2)) instanceof Engine.Committed);
    engine.close();
    open();
    assertEquals(1, dictionaries().size());
    assertRows();
  }

  /// Every value is damaged, so a start that read one would fail.
  @Test
  void theIndexAndTheLeasesAreRebuiltWithoutTheValues() throws IOException {
    List<byte[]> values = List.of(noise(3_000), noise(3_000), noise(3_000));
    values.forEach(this::put);
    reopen(QUICK);
    for (byte[] value : values) {
      flip(find(value, 0, value.length), 0);
    }
    Map<String, Long> attached = new HashMap<>();
    LeaseAttachments leases =
        new LeaseAttachments() {
          @Override
          public boolean exists(long lease) {
            return true;
          }

          @Override
          public void attach(ByteString key, long lease) {
            attached.put(key.toStringUtf8(), lease);
          }

          @Override
          public long leaseOf(ByteString key) {
            return 0;
          }
        };
    KvStore.Options options = new KvStore.Options(100, 0, () -> 0, () -> {});
    try (KvStore store = KvStore.open(backend, leases, (_, _) -> {}, options)) {
      assertEquals(List.of(3L, 4L), List.of(store.keyCount(), store.revision()));
      assertEquals(Map.of("key3", 7L), attached);
      assertThrows(StorageException.class, () -> store.hash(0));
    }
  }

  @Test
  void theCheckOfALargeFileSkipsTheValuesButFindsACut() throws IOException {
    byte[] value = noise(4_000);
    put(value);
    put(noise(100_000));
    backend.close();
    Path file = folder.resolve("db");
    // The number in the header of the value's page.
    flip(find(value, 0, value.length) / 4096 * 4096L, 0);
    assertFalse(passesCheck(file, Long.MAX_VALUE));
    assertTrue(passesCheck(file, 0));
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      while (bytes.length() > 4096) {
        bytes.setLength(bytes.length() - 4096);
        assertFalse(passesCheck(file, 0), bytes.length() + " bytes");
      }
    }
  }

  private static boolean passesCheck(Path file, long wholeCheckBytes) {
    try {
      LmdbFileCheck.check(file, QUICK.mapBytes(), wholeCheckBytes);
      return true;
    } catch (StorageException refused) {
      return false;
    }
  }
}
