package dev.etcdj.server.durable.snapshot;

import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.BulkIo;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.files.Digests;
import dev.etcdj.proto.files.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.util.function.LongSupplier;

/// The snapshots that a member received, as files: `<index>.snap.db`, in bbolt or in the
/// [PackedFormat], with a digest behind them.
public final class SnapshotFiles implements SnapshotStore {
  private static final String SUFFIX = ".snap.db";

  /// The most that is unsynced. Gigabytes of unsynced pages would stall the syncs of the WAL.
  private static final long SYNC_BYTES = 64 << 20;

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
      byte[] digest = copy(contents, temporary);
      requireStore(index, temporary);
      Files.write(temporary, digest, StandardOpenOption.APPEND);
      return moveIntoPlace(index, temporary, nanoClock);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /// @return the digest of the contents
  private static byte[] copy(InputStream contents, Path to) throws IOException {
    MessageDigest digest = Digests.sha256();
    byte[] part = new byte[BulkIo.SLICE_BYTES];
    try (FileChannel channel = FileChannel.open(to, StandardOpenOption.WRITE);
        BackgroundSync sync = new BackgroundSync(to)) {
      for (int bytes; (bytes = contents.readNBytes(part, 0, part.length)) > 0; ) {
        digest.update(part, 0, bytes);
        for (ByteBuffer rest = ByteBuffer.wrap(part, 0, bytes); rest.hasRemaining(); ) {
          channel.write(rest);
        }
        if (channel.position() % SYNC_BYTES == 0) {
          channel.force(false);
        }
      }
      sync.finish();
    }
    return digest.digest();
  }

  /// Makes `file`, which lies in the same folder, the snapshot `index`, durably.
  ///
  /// @return nanoseconds that its fsync took
  /// @throws IOException when it is no whole store, or the disk fails
  public long keep(long index, Path file, LongSupplier nanoClock) throws IOException {
    requireStore(index, file);
    FileDigest.append(file);
    return moveIntoPlace(index, file, nanoClock);
  }

  private long moveIntoPlace(long index, Path file, LongSupplier nanoClock) throws IOException {
    long began = nanoClock.getAsLong();
    DurableFiles.sync(file);
    long synced = nanoClock.getAsLong();
    DurableFiles.rename(file, file(index));
    return synced - began;
  }

  @Override
  public boolean has(long index) {
    return Files.exists(file(index));
  }

  @Override
  public Contents open(long index, Runnable step) {
    Path file = file(index);
    if (PackedContents.isPacked(file)) {
      // Its records have checksums, which are much faster. Earlier releases check the digest.
      try (Contents contents = contents(file)) {
        readAll(contents, step);
      }
    } else {
      FileDigest.check(file, step);
    }
    return contents(file);
  }

  /// Opens a file in either format, without checking its digest.
  public Contents contents(Path file) {
    return PackedContents.isPacked(file)
        ? new PackedContents(file, folder)
        : new FileContents(BboltReader.open(file));
  }

  /// What an open file says.
  public static Contents contents(BboltReader reader) {
    return new FileContents(reader);
  }

  /// Reads all of it. Once raft hears of the snapshot the member depends on it, and the store that
  /// it replaces is gone: what cannot be installed must be refused now.
  private void requireStore(long index, Path file) throws IOException {
    try (Contents contents = contents(file)) {
      if (contents instanceof FileContents(BboltReader reader)
          && !reader.buckets().contains(Bucket.KEY.text())) {
        throw new IOException(file + ": expected a bucket `key`, found " + reader.buckets());
      }
      long contained = StoreReplacement.consistentIndex(contents);
      if (contained > index) {
        throw new IOException(
            file + ": expected entries up to " + index + ", found those up to " + contained);
      }
      readAll(contents, () -> {});
    } catch (StorageException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /// The reader checks each page or record that it comes to.
  private static void readAll(Contents contents, Runnable step) {
    for (Bucket bucket : Bucket.values()) {
      for (Rows rows = contents.rows(bucket); rows.next(); ) {
        step.run();
      }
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
    } catch (IOException | DirectoryIteratorException e) {
      throw new StorageException(folder, -1, "cannot remove installed snapshots", e);
    }
  }

  private Path file(long index) {
    return folder.resolve("%016x%s".formatted(index, SUFFIX));
  }
}
