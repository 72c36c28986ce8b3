package dev.etcdj.server.durable.convert;

import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.io.StoredFile;
import dev.etcdj.wal.segment.SegmentName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Holds the locks that both programs take on WAL segments, without changing the WAL.
final class WalLock implements AutoCloseable {
  private final List<StoredFile> segments = new ArrayList<>();

  private WalLock() {}

  /// @return null if another process holds a segment
  static @Nullable WalLock tryTake(Path walDir) throws IOException {
    FileStore files = new RealFileStore();
    WalLock lock = new WalLock();
    try {
      for (SegmentName name : SegmentName.among(files.list(walDir)).reversed()) {
        lock.segments.add(files.open(walDir.resolve(name.fileName()), FileStore.Access.WRITE));
        if (!lock.segments.getLast().tryLock()) {
          lock.close();
          return null;
        }
      }
      return lock;
    } catch (IOException e) {
      lock.close();
      throw e;
    }
  }

  @Override
  public void close() throws IOException {
    while (!segments.isEmpty()) {
      segments.removeLast().close();
    }
  }
}
