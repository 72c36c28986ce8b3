package dev.etcdj.etcdutl.offline;

import dev.etcdj.server.durable.convert.BboltLock;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Keeps etcd from writing to a file that is read. It waits for a [BboltLock].
public final class StoreLock implements AutoCloseable {
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final BboltLock lock;

  private StoreLock(BboltLock lock) {
    this.lock = lock;
  }

  /// Waits until nobody writes to `file`. Where there is no such lock (another system, a network's
  /// file system, no such file), goes on without it.
  ///
  /// @param waitNanos 0: as long as it takes
  /// @throws OfflineException when somebody still does after that time
  public static StoreLock take(Path file, long waitNanos) throws OfflineException {
    for (long waited = 0; ; waited += PAUSE_NANOS) {
      BboltLock lock = BboltLock.tryTake(file);
      if (lock != null) {
        return new StoreLock(lock);
      }
      if (waitNanos > 0 && waited >= waitNanos) {
        throw new OfflineException(
            file
                + " is in use: stop the etcd that uses it, or take a backup of it (etcdctl"
                + " snapshot save)");
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  @Override
  public void close() {
    lock.close();
  }
}
