package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.wal.io.Libc;
import java.nio.file.Path;

/// Takes parts of a file out of the system's cache. A restore then needs memory for the store alone
/// and not for the backup too, and it is quicker, because the one gets the pages of the other.
final class PageCache {
  private PageCache() {}

  /// Does something on Linux only. It is advice, so a refusal is not told.
  static BboltReader.Listener forgetting(Path file) {
    return Libc.IS_LINUX ? (offset, bytes) -> forget(file, offset, bytes) : (_, _) -> {};
  }

  private static void forget(Path file, long offset, long bytes) {
    int descriptor = Libc.call("open", file, Libc.O_CLOEXEC);
    if (descriptor >= 0) {
      var _ = Libc.call("posix_fadvise", descriptor, offset, bytes, Libc.POSIX_FADV_DONTNEED);
      var _ = Libc.call("close", descriptor);
    }
  }
}
