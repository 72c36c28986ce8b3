package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.proto.check.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.function.LongSupplier;

/// The snapshots that a member received, as files: `<index>.snap.db`, bbolt files with a digest
/// behind them.
public final class SnapshotFiles implements SnapshotStore {
  private static final String SUFFIX = ".snap.db";

  private final Path folder;

  /// @param folder exists already; the store lies in it too
  public SnapshotFiles(Path folder) {
    this.folder = folder;
  }

  /// Stores a snapshot's contents durably. Any thread; blocks.
  ///
  /// @return nanoseconds that the fsync of the file took
  /// @throws IOException when they cannot be stored, or are no whole store
  public long receive(long index, InputStream contents, LongSupplier nanoClock) throws IOException {
    Path temporary = Files.createTempFile(folder, "tmp", SUFFIX);
    try {
      Files.copy(contents, temporary, StandardCopyOption.REPLACE_EXISTING);
      return keep(index, temporary, nanoClock);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /// Makes `file`, which lies in the same folder, the snapshot `index`, durably.
  ///
  /// @return nanoseconds that its fsync took
  /// @throws IOException when it is no whole store, or the disk fails
  public long keep(long index, Path file, LongSupplier nanoClock) throws IOException {
    requireStore(index, file);
    FileDigest.append(file);
    long began = nanoClock.getAsLong();
    sync(file);
    long synced = nanoClock.getAsLong();
    Files.move(file, file(index), StandardCopyOption.ATOMIC_MOVE);
    syncFolder();
    return synced - began;
  }

  @Override
  public boolean has(long index) {
    return Files.exists(file(index));
  }

  @Override
  public Contents open(long index, Runnable step) {
    Path file = file(index);
    FileDigest.check(file, step);
    return new FileContents(BboltReader.open(file));
  }

  /// What an open file says.
  public static Contents contents(BboltReader reader) {
    return new FileContents(reader);
  }

  /// Reads all of it. Once raft hears of the snapshot the member depends on it, and the store that
  /// it replaces is gone: what cannot be installed must be refused now.
  private static void requireStore(long index, Path file) throws IOException {
    try (BboltReader reader = BboltReader.open(file)) {
      if (!reader.buckets().contains(Bucket.KEY.text())) {
        throw new IOException(file + ": expected a bucket `key`, found " + reader.buckets());
      }
      long contained = StoreReplacement.consistentIndex(contents(reader));
      if (contained > index) {
        throw new IOException(
            file + ": expected entries up to " + index + ", found those up to " + contained);
      }
      for (Bucket bucket : Bucket.values()) {
        BboltReader.Cursor rows = reader.cursor(bucket.text());
        while (rows.next()) {
          // The reader checks each page that it comes to.
        }
      }
    } catch (StorageException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// A snapshot in its file.
  record FileContents(BboltReader reader) implements Contents {
    @Override
    public Rows rows(Bucket bucket) {
      BboltReader.Cursor cursor = reader.cursor(bucket.text());
      return new Rows() {
        @Override
        public boolean next() {
          return cursor.next();
        }

        @Override
        public byte[] key() {
          return cursor.key();
        }

        @Override
        public byte[] value() {
          return cursor.value();
        }
      };
    }

    @Override
    public void close() {
      reader.close();
    }
  }

  @Override
  public void removeUpTo(long index) {
    if (!Files.isDirectory(folder)) {
      // A store in memory has no folder before something is received.
      return;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*" + SUFFIX)) {
      for (Path file : files) {
        if (file.getFileName().toString().compareTo(file(index).getFileName().toString()) <= 0) {
          Files.deleteIfExists(file);
        }
      }
    } catch (IOException e) {
      throw new StorageException(folder, -1, "cannot remove installed snapshots", e);
    }
  }

  private static void sync(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }

  private void syncFolder() throws IOException {
    try (FileChannel channel = FileChannel.open(folder, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  private Path file(long index) {
    return folder.resolve("%016x%s".formatted(index, SUFFIX));
  }
}
