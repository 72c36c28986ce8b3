package dev.etcdj.mvcc.backend;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.proto.check.StorageException;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A file that is not what was written is refused by name and place, and never ends the process.
@NullUnmarked
final class LmdbFileTest {
  private static final int PAIRS = 3000;
  private static final int PAGE_BYTES = 4096;

  @TempDir Path directory;
  private Path file;

  @BeforeEach
  void fill() {
    file = directory.resolve("db");
    try (LmdbBackend backend = open()) {
      WriteBatch batch = backend.begin();
      for (int i = 1; i <= PAIRS; i++) {
        batch.put(Bucket.KEY, RevisionKey.encode(i, 0, false), new byte[i % 500 == 0 ? 9000 : 80]);
        batch.put(Bucket.LEASE, RevisionKey.encode(PAIRS - i, 0, false), new byte[8]);
      }
      batch.publish();
    }
  }

  private LmdbBackend open() {
    return LmdbBackend.open(directory, LmdbOptions.DEFAULT, BackendOptions.of(() -> 0, () -> {}));
  }

  private StorageException refused() {
    StorageException refused = assertThrows(StorageException.class, this::open);
    assertTrue(refused.getMessage().contains(directory.toString()), refused.getMessage());
    return refused;
  }

  private void write(long at, byte... bytes) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(bytes), at);
    }
  }

  private void cut(long length) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(length);
    }
  }

  @Test
  void aSoundFileIsReadAgain() {
    try (LmdbBackend backend = open();
        ReadView view = backend.read()) {
      int[] pairs = {0};
      view.scan(Bucket.KEY, new byte[0], null, (key, value) -> ++pairs[0] > 0);
      assertEquals(PAIRS, pairs[0]);
    }
  }

  @Test
  void aForeignFileIsRefused() throws IOException {
    Files.writeString(file, "a text of someone else, long enough to be mistaken".repeat(200));
    StorageException refused = refused();
    assertEquals(file, refused.file());
    assertEquals(16, refused.offset());
    assertTrue(
        refused.getMessage().contains("is no store of this program, or its head is damaged"),
        refused.getMessage());
  }

  @Test
  void aFileShorterThanItsMetaPagesIsRefused() throws IOException {
    cut(100);
    StorageException refused = refused();
    assertEquals(100, refused.offset());
    assertTrue(refused.getMessage().contains("found the end"), refused.getMessage());
  }

  @Test
  void aFileCutOffAnywhereIsRefused() throws IOException {
    long length = Files.size(file);
    byte[] whole = Files.readAllBytes(file);
    for (long at = 2 * PAGE_BYTES; at < length; at += length / 7) {
      Files.write(file, whole);
      cut(at);
      StorageException refused = refused();
      assertEquals(at, refused.offset());
    }
  }

  @Test
  void anEmptyFileIsSetUp() throws IOException {
    cut(0);
    try (LmdbBackend backend = open()) {
      WriteBatch batch = backend.begin();
      batch.put(Bucket.META, "a".getBytes(UTF_8), new byte[1]);
      batch.publish();
    }
    open().close();
  }

  @Test
  void anotherVersionIsRefused() throws IOException {
    write(20, (byte) 9);
    assertTrue(refused().getMessage().contains("expected data version 1, found 9"));
  }

  @Test
  void aPageOverwrittenWithAnotherIsRefused() throws IOException {
    byte[] whole = Files.readAllBytes(file);
    int refusals = 0;
    for (int page = 2; page < whole.length / PAGE_BYTES; page++) {
      Files.write(file, whole);
      write((long) page * PAGE_BYTES, new byte[PAGE_BYTES]);
      try {
        open().close(); // the page was free
      } catch (StorageException refused) {
        assertEquals(file, refused.file());
        refusals++;
      }
    }
    assertTrue(refusals > 40, "only " + refusals);
  }

  /// Random damage to the structure is either refused or harmless; values are not LMDB's concern.
  @Test
  void damageNeverEndsTheProcess() throws IOException {
    byte[] whole = Files.readAllBytes(file);
    for (long seed = 0; seed < 150; seed++) {
      Random random = new Random(seed);
      byte[] damaged = whole.clone();
      int page = random.nextInt(damaged.length / PAGE_BYTES) * PAGE_BYTES;
      for (int i = 0; i < 4; i++) {
        damaged[page + random.nextInt(160)] = (byte) random.nextInt();
      }
      Files.write(file, damaged);
      try (LmdbBackend backend = open();
          ReadView view = backend.read()) {
        for (Bucket bucket : Bucket.values()) {
          view.scan(bucket, new byte[0], null, (key, value) -> true);
        }
      } catch (StorageException refused) {
        assertTrue(refused.getMessage().contains("db"), "seed " + seed);
      }
    }
  }

  @Test
  void lmdbDataOfSomethingElseIsRefused() throws IOException {
    byte[] whole = Files.readAllBytes(file);
    byte[] name = "etcdj".getBytes(UTF_8);
    for (int at = 0; at + name.length < whole.length; at++) {
      if (new String(whole, at, name.length, UTF_8).equals("etcdj")) {
        whole[at] = 'd'; // keys still ascend
      }
    }
    Files.write(file, whole);
    assertTrue(refused().getMessage().contains("found LMDB data of something else"));
  }

  @Test
  void aFolderOfSomethingElseStaysAsItIs() throws IOException {
    directory = Files.createDirectory(directory.resolve("foreign"));
    byte[] foreign = "the contents of something else".getBytes(UTF_8);
    Files.write(directory.resolve("db"), foreign);
    assertTrue(refused().getMessage().contains("is no store of this program"));
    try (Stream<Path> left = Files.list(directory)) {
      assertEquals(List.of(directory.resolve("db")), left.toList());
    }
    assertArrayEquals(foreign, Files.readAllBytes(directory.resolve("db")));
  }

  /// LMDB maps the table into memory: a reader that needs a page which a full disk cannot give ends
  /// the process.
  @Test
  void theTableOfReadersHasNoHoles() throws Exception {
    open().close();
    Path table = directory.resolve("db-lock");
    long bytes = Files.size(table);
    Process du = new ProcessBuilder("du", "--block-size=1", table.toString()).start();
    String taken = new String(du.getInputStream().readAllBytes(), UTF_8).split("\\s")[0];
    assertTrue(Long.parseLong(taken) >= bytes, taken + " of " + bytes + " bytes allocated");
  }

  @Test
  void aDirectoryInUseIsRefused() {
    LmdbBackend first = open();
    assertTrue(refused().getMessage().contains("in use"));
    first.close();
    open().close();
  }

  /// The system drops all locks that a process has on a file when it closes one channel of it.
  @Test
  void aRefusedSecondBackendLeavesTheFirstItsLock() throws Exception {
    Path alias = Files.createSymbolicLink(directory.resolve("alias"), directory);
    LmdbBackend first = open();
    try {
      refused();
      assertThrows(StorageException.class, () -> LmdbBackend.hold(alias));
      assertEquals(Taker.REFUSED, takeInAnotherProcess());
    } finally {
      first.close();
      Files.delete(alias);
    }
    assertEquals(Taker.TAKEN, takeInAnotherProcess());
  }

  private int takeInAnotherProcess() throws Exception {
    return new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-cp",
            System.getProperty("java.class.path"),
            Taker.class.getName(),
            directory.toString())
        .inheritIO()
        .start()
        .waitFor();
  }

  /// Tries to have a directory for itself.
  static final class Taker {
    static final int TAKEN = 3;
    static final int REFUSED = 4;

    private Taker() {}

    public static void main(String[] args) {
      try (LmdbBackend.Hold _ = LmdbBackend.hold(Path.of(args[0]))) {
        System.exit(TAKEN);
      } catch (StorageException refused) {
        System.exit(REFUSED);
      }
    }
  }

  @Test
  void aDirectoryThatIsNotThereIsRefused() {
    Path absent = directory.resolve("absent");
    StorageException refused =
        assertThrows(
            StorageException.class,
            () ->
                LmdbBackend.open(
                    absent, LmdbOptions.DEFAULT, BackendOptions.of(() -> 0, () -> {})));
    assertEquals(absent.resolve("db-owner"), refused.file());
  }

  /// MAINT-2: what is left holds the same and takes what is in use.
  @Test
  void defragmentingFreesWhatWasDeleted() throws IOException {
    long before = Files.size(file);
    byte[] kept = RevisionKey.encode(PAIRS, 0, false);
    try (LmdbBackend backend = open()) {
      deleteAllBut(backend, PAIRS);
      ReadView old = backend.read();
      for (int round = 0; round < 3; round++) {
        backend.defragment();
        long free = backend.sizeBytes() - backend.sizeInUseBytes();
        assertTrue(free <= 16 * 4096, free + " bytes, more than its last commits have copied");
        WriteBatch later = backend.begin();
        later.put(Bucket.META, new byte[] {(byte) round}, new byte[] {7});
        later.publish();
        backend.commit();
        backend.doWork();
      }
      assertArrayEquals(new byte[9000], old.get(Bucket.KEY, kept), "a view of before");
      backend.close();
      assertThrows(StorageException.class, this::open, "the first file is still being read");
      old.close();
    }
    assertTrue(Files.size(file) < before / 2);
    assertEquals(
        Set.of("rw-------"),
        Set.of(PosixFilePermissions.toString(Files.getPosixFilePermissions(file))));
    assertEquals(Set.of("db", "db-lock", "db-owner"), names());
    try (LmdbBackend backend = open();
        ReadView view = backend.read()) {
      assertArrayEquals(new byte[9000], view.get(Bucket.KEY, kept));
      for (int round = 0; round < 3; round++) {
        assertArrayEquals(new byte[] {7}, view.get(Bucket.META, new byte[] {(byte) round}));
      }
    }
  }

  /// A folder stands where the copy is to be written, or where it is to be moved to. The backend
  /// goes on with the file it has.
  @Test
  void aFailedDefragmentationLeavesTheBackendAsItWas() throws IOException {
    Path moved = directory.resolve("moved");
    Path copy = directory.resolve("db.tmp1");
    try (LmdbBackend backend = open()) {
      Files.createDirectories(copy.resolve("in-the-way"));
      StorageException noCopy = assertThrows(StorageException.class, backend::defragment);
      assertTrue(noCopy.getMessage().startsWith(copy + ": cannot be written"), noCopy.getMessage());
      writeRow(backend, 1);

      Files.move(file, moved);
      Files.createDirectories(file.resolve("in-the-way"));
      StorageException noMove = assertThrows(StorageException.class, backend::defragment);
      assertTrue(noMove.getMessage().startsWith(file + ": cannot be replaced"), noMove.toString());
      writeRow(backend, 2);
      Files.delete(file.resolve("in-the-way"));
      Files.delete(file);
      Files.move(moved, file);
      Files.delete(copy.resolve("in-the-way"));
      Files.delete(copy);
      assertEquals(Set.of("db", "db-lock", "db-owner"), names());

      backend.defragment();
      writeRow(backend, 3);
    }
    try (LmdbBackend backend = open();
        ReadView view = backend.read()) {
      for (byte row = 1; row <= 3; row++) {
        assertArrayEquals(new byte[] {7}, view.get(Bucket.META, new byte[] {row}));
      }
    }
  }

  private static void writeRow(LmdbBackend backend, int row) {
    WriteBatch batch = backend.begin();
    batch.put(Bucket.META, new byte[] {(byte) row}, new byte[] {7});
    batch.publish();
    CompletableFuture<Void> durable = backend.commit();
    backend.doWork();
    durable.join();
  }

  private Set<String> names() throws IOException {
    try (Stream<Path> left = Files.list(directory)) {
      return left.map(path -> path.getFileName().toString()).collect(Collectors.toSet());
    }
  }

  private static void deleteAllBut(LmdbBackend backend, int last) {
    WriteBatch batch = backend.begin();
    for (int i = 1; i < last; i++) {
      batch.delete(Bucket.KEY, RevisionKey.encode(i, 0, false));
    }
    batch.publish();
    backend.commit();
    backend.doWork();
  }

  /// As in a server for applications, where each has this class for itself.
  @Test
  void attemptsOnAStoreOfAnotherClassLoaderTakeOneDescriptor() throws Exception {
    String classPath =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    List<URL> urls = new ArrayList<>();
    for (String entry : classPath.split(File.pathSeparator)) {
      urls.add(Path.of(entry).toUri().toURL());
    }
    try (URLClassLoader other =
        new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Class<?> theirs = other.loadClass(DirectoryLock.class.getName());
      Method take = theirs.getDeclaredMethod("take", Path.class);
      Method release = theirs.getDeclaredMethod("release");
      take.setAccessible(true);
      release.setAccessible(true);
      Object held = take.invoke(null, directory);
      for (int i = 0; i < 10; i++) {
        assertThrows(StorageException.class, () -> DirectoryLock.take(directory));
      }
      assertEquals(2, descriptorsOf(directory.resolve(DirectoryLock.NAME)));
      release.invoke(held);
      DirectoryLock.take(directory).release();
      assertEquals(0, descriptorsOf(directory.resolve(DirectoryLock.NAME)));
    }
  }

  private static long descriptorsOf(Path file) throws IOException {
    Path real = file.toRealPath();
    try (Stream<Path> all = Files.list(Path.of("/proc/self/fd"))) {
      return all.filter(
              descriptor -> {
                try {
                  return Files.readSymbolicLink(descriptor).equals(real);
                } catch (IOException closedMeanwhile) {
                  return false;
                }
              })
          .count();
    }
  }
}
