package dev.etcdj.server.durable;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// For each other member, the highest index that it has said it had applied. Thread-safe.
///
/// ```
/// file = (member id: 8, index: 8)*  CRC-32C of these: 4        big-endian
/// ```
///
/// A watermark that is too low accuses nobody. So the file is never synced, and one that cannot be
/// read or written costs a warning.
public final class Watermarks {
  private static final Logger LOG = LoggerFactory.getLogger(Watermarks.class);
  private static final int ROW_BYTES = 2 * Long.BYTES;
  private static final int MAX_FILE_BYTES = 1 << 16;

  private final FileStore files;
  private final Path folder;
  private final Path path;

  @GuardedBy("this")
  private final Map<Long, Long> indexes = new TreeMap<>();

  @GuardedBy("this")
  private boolean changed;

  @OwnedBy("watermarks")
  private boolean failing;

  private Watermarks(FileStore files, Path folder) {
    this.files = files;
    this.folder = folder;
    this.path = folder.resolve("watermarks");
  }

  /// Those kept in `folder`; none when their file is missing or damaged.
  public static Watermarks read(FileStore files, Path folder) {
    Watermarks watermarks = new Watermarks(files, folder);
    if (files.exists(watermarks.path)) {
      try (StoredFile file = files.open(watermarks.path, FileStore.Access.READ)) {
        ByteBuffer contents = ByteBuffer.allocate((int) Math.min(file.size(), MAX_FILE_BYTES));
        var _ = file.read(contents, 0);
        watermarks.decode(contents.flip());
      } catch (IOException e) {
        watermarks.warn(e, "cannot read how far the other members were; they will tell it again");
      }
    }
    return watermarks;
  }

  /// None, for a log that begins anew: a file that is left is of an earlier cluster, whose ids may
  /// have been the same.
  static Watermarks anew(FileStore files, Path folder) throws StartException {
    Watermarks watermarks = new Watermarks(files, folder);
    try {
      var _ = files.deleteDurably(watermarks.path);
    } catch (IOException e) {
      throw new StartException("cannot remove %s: %s".formatted(watermarks.path, e), e);
    }
    return watermarks;
  }

  /// 0 when `member` has told nothing.
  public synchronized long of(long member) {
    return indexes.getOrDefault(member, 0L);
  }

  /// Takes `index` if it is the highest of `member`.
  ///
  /// @return whether it was, so that there is something to [#save]
  public synchronized boolean raise(long member, long index) {
    if (index <= of(member)) {
      return false;
    }
    indexes.put(member, index);
    changed = true;
    return true;
  }

  /// Drops the members for which `removed` holds. The next [#save] leaves them out.
  public synchronized void forget(LongPredicate removed) {
    changed |= indexes.keySet().removeIf(removed::test);
  }

  /// Writes the file if something has changed. Blocks; one thread at a time.
  ///
  /// @return whether something had changed
  public boolean save() {
    ByteBuffer contents = encodeIfChanged();
    if (contents == null) {
      return false;
    }
    try (StoredFile file = openToWrite()) {
      var _ = file.write(contents, 0);
      file.truncate(contents.limit());
      failing = false;
    } catch (IOException | StorageException e) {
      if (!failing) {
        warn(e, "cannot write down how far the other members are");
      }
      failing = true;
    }
    return true;
  }

  private StoredFile openToWrite() throws IOException {
    if (files.exists(path)) {
      return files.open(path, FileStore.Access.WRITE);
    }
    files.createDirectories(folder);
    return files.open(path, FileStore.Access.CREATE);
  }

  private synchronized @Nullable ByteBuffer encodeIfChanged() {
    if (!changed) {
      return null;
    }
    changed = false;
    ByteBuffer contents = ByteBuffer.allocate(indexes.size() * ROW_BYTES + Integer.BYTES);
    indexes.forEach((member, index) -> contents.putLong(member).putLong(index));
    return contents.putInt(checksum(contents, contents.position())).flip();
  }

  private synchronized void decode(ByteBuffer contents) throws IOException {
    int rowsBytes = contents.limit() - Integer.BYTES;
    if (rowsBytes % ROW_BYTES != 0 || contents.getInt(rowsBytes) != checksum(contents, rowsBytes)) {
      throw new IOException("its checksum does not match");
    }
    while (contents.position() < rowsBytes) {
      indexes.put(contents.getLong(), contents.getLong());
    }
  }

  private static int checksum(ByteBuffer contents, int length) {
    CRC32C crc = new CRC32C();
    crc.update(contents.array(), 0, length);
    return (int) crc.getValue();
  }

  private void warn(Exception cause, String message) {
    LOG.atWarn().addKeyValue("path", path).addKeyValue("error", cause.getMessage()).log(message);
  }
}
