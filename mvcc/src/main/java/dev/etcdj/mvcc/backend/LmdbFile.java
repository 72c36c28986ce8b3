package dev.etcdj.mvcc.backend;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.files.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;
import org.lmdbjava.LmdbNativeException;
import org.lmdbjava.PutFlags;
import org.lmdbjava.Stat;
import org.lmdbjava.Txn;

/// An open LMDB environment with a database for each bucket, and some for the backend's own use.
///
/// Keys and values go in and out of LMDB as direct buffers: a byte array would be copied through
/// native memory of its own for each call.
final class LmdbFile {
  static final String NAME = "db";

  /// Names that begin so are removed when the directory is opened.
  private static final String COPY = "db.tmp";

  private static final int READERS_HEAD_BYTES = 4096;
  private static final int READER_BYTES = 64;

  /// Holds the rows `format`, `saved`, and one that is written to make a commit count.
  private static final String OWN = "etcdj";

  /// See [Pieces].
  private static final String PIECES = "pieces";

  /// See [Blobs].
  static final String BLOBS = "blobs";

  private static final byte[] FORMAT = {'f', 'o', 'r', 'm', 'a', 't'};
  private static final byte[] TOUCHED = {'t', 'o', 'u', 'c', 'h', 'e', 'd'};

  /// By how many bytes compression has made the values smaller: 8 bytes, big-endian.
  private static final byte[] SAVED = {'s', 'a', 'v', 'e', 'd'};

  private static final int EINTR = 4;
  private static final int MODE = 0600;
  private static final FileAttribute<?> OWNER_ONLY =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

  private final Path file;
  private final Names names;
  private final DirectoryLock lock;
  private final LmdbOptions options;
  private final Env<ByteBuffer> env;

  /// LMDB's database of database names.
  private final Dbi<ByteBuffer> main;

  private final Dbi<ByteBuffer> own;

  /// The databases that only some formats have, by name.
  private final Map<String, Dbi<ByteBuffer>> optional = new HashMap<>();

  private final Dictionaries dictionaries = new Dictionaries();
  private final Map<Bucket, Dbi<ByteBuffer>> dbis = new EnumMap<>(Bucket.class);
  private final ByteBuffer savedKey = direct(SAVED);
  private final int pageBytes;
  private final StoreFormat format;

  /// Told when a row turns out to be damaged. Set once, when the file is open; read by readers.
  private volatile Consumer<StorageException> damage = _ -> {};

  /// How many copies were made since the directory was opened, so that each has a name of its own.
  private int copies;

  /// Whether this is what a crash may leave, and no copy yet. Only the thread that defragments
  /// changes it, before anybody else has this file.
  private volatile boolean inPlace;

  /// LMDB keeps its table of readers beside the name under which a file is opened. Two environments
  /// must not share one, so that a copy keeps its table when it is renamed.
  private record Names(Path file, Path opened) {
    Path readers() {
      return opened.resolveSibling(opened.getFileName() + "-lock");
    }
  }

  /// Opens the databases, and makes them in a new environment.
  private LmdbFile(
      Names names, DirectoryLock lock, Env<ByteBuffer> env, LmdbOptions options, boolean created) {
    this.file = names.file();
    this.names = names;
    this.lock = lock;
    this.options = options;
    this.env = env;
    this.inPlace = names.opened().equals(file);
    try (Txn<ByteBuffer> txn = env.txnWrite()) {
      main = env.openDbi(txn, null, null, false);
      Stat databases = main.stat(txn);
      pageBytes = databases.pageSize;
      boolean create = created || databases.entries == 0;
      own = create ? create(txn, OWN) : openOwn(txn);
      if (create) {
        set(txn, FORMAT, StoreFormat.V3.text().getBytes(ISO_8859_1));
      }
      format = readFormat(txn);
      requireKnownDatabases(txn);
      for (Bucket bucket : Bucket.values()) {
        dbis.put(bucket, create(txn, bucket.text()));
      }
      for (String name : isPacked() ? List.of(BLOBS, DictionaryRows.DATABASE) : List.of(PIECES)) {
        optional.put(name, create(txn, name));
      }
      if (isPacked()) {
        DictionaryRows.load(this, txn);
      }
      txn.commit();
    } catch (LmdbException e) {
      throw failure("cannot be opened", e);
    }
  }

  static LmdbFile open(Path directory, LmdbOptions options) {
    Path file = directory.resolve(NAME);
    requireOwn(directory); // first, so that a folder of something else stays as it is
    DirectoryLock lock = DirectoryLock.take(directory);
    try {
      removeCopies(directory, COPY + "*");
      boolean created = Files.notExists(file);
      if (!created) {
        LmdbFileCheck.check(file, options.mapBytes());
      }
      LmdbLibrary.load(directory);
      ZstdLibrary.load(directory);
      LmdbFile lmdb = open(new Names(file, file), lock, options, created);
      try {
        DurableFiles.syncDirectory(directory);
      } catch (IOException e) {
        lmdb.env.close();
        lmdb.dictionaries.close();
        throw new StorageException(directory, -1, "cannot be synced", e);
      }
      return lmdb;
    } catch (RuntimeException e) { // LMDB may give a code that the library has no name for
      lock.release();
      throw e;
    }
  }

  /// @throws StorageException when the store of something else lies in `directory`
  static void requireOwn(Path directory) {
    LmdbFileCheck.requireLmdb(directory.resolve(NAME));
  }

  /// Removes what a process that was killed has left of its copies.
  private static void removeCopies(Path directory, String names) {
    try (DirectoryStream<Path> leftovers = Files.newDirectoryStream(directory, names)) {
      leftovers.forEach(LmdbFile::deleteQuietly);
    } catch (IOException | DirectoryIteratorException e) {
      throw new StorageException(directory, -1, "cannot be listed: " + e.getMessage(), e);
    }
  }

  /// Removes unfinished copies, so that their room can be counted on. None is being made. Tables of
  /// readers stay, since files that have taken their place use them.
  void removeCopies() {
    removeCopies(file.resolveSibling("."), COPY + "*[0-9]");
  }

  private static LmdbFile open(
      Names names, DirectoryLock lock, LmdbOptions options, boolean created) {
    allocateReaders(names.readers(), options.maxReaders());
    return repeatIfInterrupted(
        () -> {
          Env<ByteBuffer> env = openEnvironment(names.opened(), options);
          try {
            return new LmdbFile(names, lock, env, options, created);
          } catch (RuntimeException e) {
            env.close();
            throw e;
          }
        });
  }

  /// Repeats `work` after EINTR, which LMDB passes on from open(2), pread(2) and fdatasync(2). LMDB
  /// has then aborted the transaction, so the next attempt writes all its pages again.
  static <T> T repeatIfInterrupted(Supplier<T> work) {
    while (true) {
      try {
        return work.get();
      } catch (LmdbNativeException | StorageException e) {
        Throwable cause = e instanceof StorageException ? e.getCause() : e;
        if (!(cause instanceof LmdbNativeException failed && failed.getResultCode() == EINTR)) {
          throw e;
        }
      }
    }
  }

  /// Opens an empty file beside this one. A crash leaves this one in force until the other is told
  /// to [#takePlace].
  ///
  /// @throws StorageException when it cannot be written; nothing is left of it
  LmdbFile successor() {
    Path copy = file.resolveSibling(COPY + ++copies);
    Names names = new Names(file, copy);
    lock.share();
    try {
      LmdbFile compact = open(names, lock, options, true);
      compact.copies = copies;
      return compact;
    } catch (RuntimeException e) {
      lock.release();
      deleteQuietly(copy);
      deleteQuietly(names.readers());
      throw new StorageException(copy, -1, "cannot be written: " + e.getMessage(), e);
    }
  }

  /// Puts this file, which was opened under another name, in the place of the one before it.
  ///
  /// @throws StorageException when it is not there for certain. If it is [#inPlace] all the same,
  ///     it is unknown which of the two a crash would leave
  void takePlace() {
    try {
      DurableFiles.replace(names.opened(), file);
      inPlace = true;
    } catch (IOException e) {
      // A file that is still under its old name has not been moved.
      inPlace = !Files.exists(names.opened());
      throw new StorageException(file, -1, "cannot be replaced: " + e.getMessage(), e);
    }
  }

  /// Whether a crash may leave this file as the store.
  boolean inPlace() {
    return inPlace;
  }

  /// Gives LMDB's table of readers, which it maps into memory, all the bytes it will take. LMDB
  /// leaves holes in it, and the first reader to need one on a full disk would end the process.
  private static void allocateReaders(Path file, int maxReaders) {
    ByteBuffer table = ByteBuffer.allocate(READERS_HEAD_BYTES + maxReaders * READER_BYTES);
    try (FileChannel channel = FileChannel.open(file, Set.of(CREATE, READ, WRITE), OWNER_ONLY)) {
      while (table.hasRemaining() && channel.read(table, table.position()) >= 0) {}
      table.clear();
      while (table.hasRemaining()) {
        int written = channel.write(table, table.position());
        if (written <= 0) {
          throw new IOException("short write");
        }
      }
    } catch (IOException e) {
      throw new StorageException(file, -1, "cannot be written: " + e.getMessage(), e);
    }
  }

  private static Env<ByteBuffer> openEnvironment(Path file, LmdbOptions options) {
    EnumSet<EnvFlags> flags = EnumSet.of(EnvFlags.MDB_NOSUBDIR, EnvFlags.MDB_NOTLS);
    if (options.unsafeNoFsync()) {
      flags.add(EnvFlags.MDB_NOSYNC);
    }
    try {
      return Env.create()
          .setMapSize(options.mapBytes())
          .setMaxDbs(Bucket.values().length + 3)
          .setMaxReaders(options.maxReaders())
          .open(file.toFile(), MODE, flags.toArray(EnvFlags[]::new));
    } catch (LmdbException e) {
      throw failure(file, "cannot be opened", e);
    }
  }

  private Dbi<ByteBuffer> create(Txn<ByteBuffer> txn, String name) {
    return env.openDbi(txn, name.getBytes(ISO_8859_1), null, false, DbiFlags.MDB_CREATE);
  }

  private Dbi<ByteBuffer> openOwn(Txn<ByteBuffer> txn) {
    try {
      return env.openDbi(txn, OWN.getBytes(ISO_8859_1), null, false);
    } catch (Dbi.KeyNotFoundException e) {
      throw new StorageException(
          file, -1, "expected a backend of ours, found LMDB data of something else", e);
    }
  }

  private StoreFormat readFormat(Txn<ByteBuffer> txn) {
    ByteBuffer value = own.get(txn, direct(FORMAT));
    String found = value == null ? "" : new String(copy(value), ISO_8859_1);
    for (StoreFormat known : StoreFormat.values()) {
      if (known.text().equals(found)) {
        return known;
      }
    }
    throw new StorageException(
        file,
        -1,
        "was written in format '"
            + found
            + "', by a newer version: this one knows formats 1, 2, 2.1 and 3.0");
  }

  /// The names have no checksum. A database with a damaged name would be created again, empty.
  private void requireKnownDatabases(Txn<ByteBuffer> txn) {
    Set<String> known = new HashSet<>(List.of(OWN, PIECES, BLOBS, DictionaryRows.DATABASE));
    for (Bucket bucket : Bucket.values()) {
      known.add(bucket.text());
    }
    try (Cursor<ByteBuffer> names = main.openCursor(txn)) {
      for (boolean found = names.first(); found; found = names.next()) {
        byte[] name = copy(names.key());
        if (!known.contains(new String(name, ISO_8859_1))) {
          throw damaged("database " + HexFormat.of().formatHex(name), "has an unknown name");
        }
      }
    }
  }

  /// Changes a row of our own.
  void touch(Txn<ByteBuffer> txn) {
    set(txn, TOUCHED, TOUCHED);
  }

  /// By how many bytes compression has made the values smaller. It has no checksum, because only
  /// metrics and estimates use it.
  long savedBytes(Txn<ByteBuffer> txn) {
    ByteBuffer value = own.get(txn, savedKey.duplicate());
    return value == null || value.remaining() != Long.BYTES
        ? 0
        : Math.max(0, ByteBuffer.wrap(copy(value)).getLong());
  }

  void addSavedBytes(Txn<ByteBuffer> txn, long bytes) {
    long sum = savedBytes(txn) + bytes;
    own.reserve(txn, savedKey.duplicate(), Long.BYTES, new PutFlags[0])
        .put(ByteBuffer.allocate(Long.BYTES).putLong(sum).array());
  }

  private void set(Txn<ByteBuffer> txn, byte[] key, byte[] value) {
    own.put(txn, direct(key), direct(value), new PutFlags[0]);
  }

  static ByteBuffer direct(byte[] bytes) {
    return ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();
  }

  /// Room for any key, to be passed to LMDB.
  static ByteBuffer keyRoom() {
    return ByteBuffer.allocateDirect(WriteBatch.MAX_KEY_BYTES);
  }

  /// Makes `room` hold `key`.
  static void fill(ByteBuffer room, byte[] key) {
    room.clear().put(key).flip();
  }

  /// Copies what LMDB handed out; it is gone with the next call on the same transaction or cursor.
  static byte[] copy(ByteBuffer lent) {
    byte[] bytes = new byte[lent.remaining()];
    lent.get(0, bytes);
    return bytes;
  }

  Path file() {
    return file;
  }

  Env<ByteBuffer> env() {
    return env;
  }

  @SuppressWarnings("NullAway") // the constructor puts every bucket in
  Dbi<ByteBuffer> dbi(Bucket bucket) {
    return dbis.get(bucket);
  }

  /// In formats 1 to 2.1.
  Dbi<ByteBuffer> pieces() {
    return Objects.requireNonNull(optional.get(PIECES));
  }

  /// In format 3.
  Dbi<ByteBuffer> blobs() {
    return Objects.requireNonNull(optional.get(BLOBS));
  }

  /// In format 3.
  Dbi<ByteBuffer> dictionaryRows() {
    return Objects.requireNonNull(optional.get(DictionaryRows.DATABASE));
  }

  Dictionaries dictionaries() {
    return dictionaries;
  }

  StoreFormat format() {
    return format;
  }

  /// Whether [Bucket#KEY] holds [PackedRow]s.
  boolean isPacked() {
    return format == StoreFormat.V3;
  }

  boolean compresses() {
    return options.compresses();
  }

  /// What stands behind each value: 4, or 0 in a file of format 1.
  int checksumBytes() {
    return format == StoreFormat.V1 ? 0 : Integer.BYTES;
  }

  void whenDamaged(Consumer<StorageException> listener) {
    damage = listener;
  }

  /// What to throw for a damaged row, once whoever has to know was told.
  StorageException damaged(Bucket bucket, byte[] key, String what) {
    return damaged(
        "bucket %s, row %s".formatted(bucket.text(), HexFormat.of().formatHex(key)), what);
  }

  StorageException damaged(String row, String what) {
    StorageException damaged = new StorageException(file, -1, "is damaged: " + row + ": " + what);
    damage.accept(damaged);
    return damaged;
  }

  int pageBytes() {
    return pageBytes;
  }

  long mapBytes() {
    return options.mapBytes();
  }

  /// Number of the newest commit.
  long newestId() {
    return env.info().lastTransactionId;
  }

  /// Pages up to the last that was ever written.
  long pagesEverUsed() {
    return env.info().lastPageNumber + 1;
  }

  /// Pages that hold something in the state `txn` sees: both meta pages and all trees. The tree of
  /// free pages, which the library does not show, is counted as free: one page for each 500 or so
  /// free ones.
  long pagesUsed(Txn<ByteBuffer> txn) {
    long pages = 2 + pages(main.stat(txn)) + pages(own.stat(txn));
    for (Dbi<ByteBuffer> dbi : optional.values()) {
      pages += pages(dbi.stat(txn));
    }
    for (Dbi<ByteBuffer> dbi : dbis.values()) {
      pages += pages(dbi.stat(txn));
    }
    return pages;
  }

  private static long pages(Stat tree) {
    return tree.branchPages + tree.leafPages + tree.overflowPages;
  }

  StorageException failure(String what, RuntimeException cause) {
    return failure(file, what, cause);
  }

  private static StorageException failure(Path file, String what, RuntimeException cause) {
    return new StorageException(file, -1, what + ": " + cause.getMessage(), cause);
  }

  /// No transaction may be open. A copy that has not taken its place is removed.
  void close() {
    env.close();
    dictionaries.close();
    if (!inPlace) {
      deleteQuietly(names.opened());
    }
    if (!names.opened().equals(file)) {
      deleteQuietly(names.readers());
    }
    lock.release();
  }

  private static void deleteQuietly(Path leftover) {
    try {
      Files.deleteIfExists(leftover);
    } catch (IOException ignored) {
      // The next start removes it.
    }
  }
}
