package dev.etcdj.etcdutl.offline;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import dev.etcdj.mvcc.bbolt.BboltReader;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Locale;

/// Takes parts of a file out of the system's cache. A restore then needs memory for the store alone
/// and not for the backup too, and it is quicker, because the one gets the pages of the other.
final class PageCache {
  private static final int O_RDONLY_CLOEXEC = 0x80000;
  private static final int POSIX_FADV_DONTNEED = 4;

  private PageCache() {}

  /// Does something on Linux only. It is advice, so a refusal is not told.
  static BboltReader.Listener forgetting(Path file) {
    boolean linux = System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("linux");
    return linux ? (offset, bytes) -> forget(file, offset, bytes) : (_, _) -> {};
  }

  private static void forget(Path file, long offset, long bytes) {
    try (Arena arena = Arena.ofConfined()) {
      int descriptor =
          (int) CLibrary.OPEN.invokeExact(arena.allocateFrom(file.toString()), O_RDONLY_CLOEXEC);
      if (descriptor >= 0) {
        int _ = (int) CLibrary.ADVISE.invokeExact(descriptor, offset, bytes, POSIX_FADV_DONTNEED);
        int _ = (int) CLibrary.CLOSE.invokeExact(descriptor);
      }
    } catch (Throwable e) {
      throw new IllegalStateException("posix_fadvise", e);
    }
  }

  /// Loaded for big files only.
  private static final class CLibrary {
    static final MethodHandle OPEN = function("open", ADDRESS, JAVA_INT);
    static final MethodHandle ADVISE =
        function("posix_fadvise", JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT);
    static final MethodHandle CLOSE = function("close", JAVA_INT);

    @SuppressWarnings("restricted") // whoever may load LMDB may do this
    private static MethodHandle function(String name, MemoryLayout... arguments) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(
          linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, arguments));
    }
  }
}
