package dev.etcdj.wal.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// A file descriptor of the C library. It exists on Linux only: elsewhere [#open] returns null and
/// callers use the `FileChannel` alone. Its lock is an open file description lock (fcntl
/// F_OFD_SETLK), which is what etcd takes too; unlike the lock of a `FileChannel` it excludes a
/// second opener in the same process, and closing another descriptor of the file does not drop it.
final class NativeFile implements AutoCloseable {
  private static final int O_RDWR = 2;
  private static final int F_OFD_SETLK = 37;
  private static final short F_WRLCK = 1;
  private static final int ENOENT = 2;
  private static final int EACCES = 13;
  private static final int EINVAL = 22;
  private static final int ENOSPC = 28;
  private static final int EDQUOT = 122;
  private static final int EOPNOTSUPP = 95;

  /// struct flock of 64-bit Linux: type, whence, start, length, process; zeros mean all of it.
  private static final int FLOCK_BYTES = 32;

  private final Path path;
  private final int descriptor;

  private NativeFile(Path path, int descriptor) {
    this.path = path;
    this.descriptor = descriptor;
  }

  /// Returns null on other systems than Linux, and if another process has deleted the file.
  static @Nullable NativeFile open(Path path) throws IOException {
    if (!Libc.IS_LINUX) {
      return null;
    }
    int result = Libc.call("open", path, O_RDWR | Libc.O_CLOEXEC);
    if (result < 0 && result != -ENOENT) {
      throw new IOException("open " + path + ": errno " + -result);
    }
    return result < 0 ? null : new NativeFile(path, result);
  }

  /// @return false when another descriptor holds the lock
  boolean tryLock() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment wholeFile = arena.allocate(FLOCK_BYTES, Long.BYTES);
      wholeFile.set(ValueLayout.JAVA_SHORT, 0, F_WRLCK);
      int errno = -Libc.call("fcntl", descriptor, F_OFD_SETLK, wholeFile);
      if (errno != 0 && errno != Libc.EAGAIN && errno != EACCES) {
        throw new IOException("fcntl F_OFD_SETLK " + path + ": errno " + errno);
      }
      return errno == 0;
    }
  }

  /// @return false when the file system cannot allocate without writing
  boolean allocate(long offset, long bytes) throws IOException {
    int errno;
    do {
      // Unlike the others, this function returns its error.
      errno = Libc.call("posix_fallocate", descriptor, offset, bytes);
    } while (errno == Libc.EINTR);
    if (errno == 0 || errno == EOPNOTSUPP || errno == EINVAL) {
      return errno == 0;
    }
    String reason = errno == ENOSPC || errno == EDQUOT ? FullDisk.NO_SPACE : "errno " + errno;
    throw new IOException(
        "posix_fallocate " + path + " to " + (offset + bytes) + " bytes: " + reason);
  }

  /// Asks the kernel to drop the file's clean pages, so that the next read goes to the disk.
  void dropCachedPages() {
    var _ = Libc.call("posix_fadvise", descriptor, 0L, 0L, Libc.POSIX_FADV_DONTNEED);
  }

  /// Call it once: Linux frees the descriptor even if close(2) fails, and reuses its number.
  @Override
  public void close() {
    var _ = Libc.call("close", descriptor);
  }
}
