package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.server.durable.OfflineKeys;
import dev.etcdj.server.durable.snapshot.FileDigest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// A bbolt file with a store in it: from `snapshot save`, with a digest behind it, or copied out of
/// a data directory of etcd's, without (MAINT-16). A store of our own is made into one first.
public final class BackupFile implements AutoCloseable {
  private static final int SECTOR_BYTES = 512;

  private final Path file;
  private final BboltReader reader;

  private BackupFile(Path file, BboltReader reader) {
    this.file = file;
    this.reader = reader;
  }

  /// @throws OfflineException when there is no such file, or it may not be read
  /// @throws StorageException when it is no whole bbolt file
  public static BackupFile open(Path file) throws OfflineException {
    require(file, "stat");
    return new BackupFile(
        file, LmdbBackend.isStore(file) ? StoreExport.read(file) : BboltReader.open(file));
  }

  /// @param call that etcdutl makes and names when the file cannot be had
  static void require(Path file, String call) throws OfflineException {
    try {
      Files.newByteChannel(file).close();
    } catch (NoSuchFileException e) {
      throw new OfflineException(call + " " + file + ": " + FileErrors.reason(e), e);
    } catch (IOException e) {
      throw new OfflineException(FileErrors.unreadable(file, e), e);
    }
  }

  /// Reads the whole file once and compares it with the digest behind it.
  ///
  /// @throws OfflineException when there is none, or it is another file's
  static void requireDigest(Path file, BboltReader.Listener reads) throws OfflineException {
    require(file, "open");
    try (InputStream in = Files.newInputStream(file)) {
      long contents = Files.size(file) - FileDigest.BYTES;
      if (contents < 0 || contents % SECTOR_BYTES != 0) {
        throw new OfflineException("snapshot missing hash but --skip-hash-check=false");
      }
      byte[] found = FileDigest.of(in, contents, reads);
      byte[] expected = in.readNBytes(FileDigest.BYTES);
      if (!Arrays.equals(expected, found)) {
        throw new OfflineException("expected sha256 " + text(expected) + ", got " + text(found));
      }
    } catch (IOException e) {
      throw new OfflineException("read " + file + ": " + e.getMessage(), e);
    }
  }

  private static String text(byte[] bytes) {
    return IntStream.range(0, bytes.length)
        .mapToObj(at -> Integer.toString(bytes[at] & 0xff))
        .collect(Collectors.joining(" ", "[", "]"));
  }

  BboltReader reader() {
    return reader;
  }

  /// Its keys with their history, to be read only. Nothing needs to be closed but this file.
  KvStore keys() {
    if (!reader.buckets().contains(Bucket.KEY.text())) {
      throw new StorageException(
          file, -1, "a store with a bucket `key`", "buckets " + reader.buckets());
    }
    return OfflineKeys.open(new FileBackend(reader));
  }

  @Override
  public void close() {
    reader.close();
  }
}
