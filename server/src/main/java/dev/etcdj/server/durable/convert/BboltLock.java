package dev.etcdj.server.durable.convert;

import dev.etcdj.wal.io.Libc;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// A reader's share of the lock that etcd holds on its store while it runs. That lock is `flock` of
/// the C library, which Java's own file locks do not see.
public final class BboltLock implements AutoCloseable {
  private static final int LOCK_SHARED_NOW = 1 | 4;

  /// Negative if the file is not open.
  private final int descriptor;

  private BboltLock(int descriptor) {
    this.descriptor = descriptor;
  }

  /// Keeps etcd from opening `file` for writing. If there is no such lock (another operating
  /// system, a network file system, a missing file), the result locks nothing.
  ///
  /// @return null if another process has the file open for writing
  public static @Nullable BboltLock tryTake(Path file) {
    BboltLock lock = new BboltLock(Libc.IS_LINUX ? Libc.call("open", file, Libc.O_CLOEXEC) : -1);
    if (lock.descriptor < 0
        || Libc.call("flock", lock.descriptor, LOCK_SHARED_NOW) != -Libc.EAGAIN) {
      return lock;
    }
    lock.close();
    return null;
  }

  @Override
  public void close() {
    if (descriptor >= 0) {
      var _ = Libc.call("close", descriptor);
    }
  }
}
