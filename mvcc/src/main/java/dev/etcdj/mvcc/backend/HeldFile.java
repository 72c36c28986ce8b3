package dev.etcdj.mvcc.backend;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/// Keeps a large file open while it is deleted or replaced, so that [BulkIo] can free its blocks in
/// slices afterwards. Another process, such as a file backup, may still be reading the file, so it
/// is truncated only if the kernel confirms that nobody else has it open.
///
/// If a system call fails, the kernel frees the file at once when its last reader closes it.
public final class HeldFile {
  private static final int O_RDONLY_CLOEXEC = 0x80000;
  private static final int F_SETSIG = 10;
  private static final int F_SETLEASE = 1024;
  private static final int F_WRLCK = 1;
  private static final int F_UNLCK = 2;
  private static final int SIGURG = 23;

  private final int descriptor;

  private HeldFile(int descriptor) {
    this.descriptor = descriptor;
  }

  /// Returns null if the file is small or cannot be opened, and on other systems than Linux.
  public static @Nullable HeldFile open(Path file) {
    try (Arena arena = Arena.ofConfined()) {
      if (!"Linux".equals(System.getProperty("os.name"))
          || Files.size(file) <= BulkIo.FREED_BYTES) {
        return null;
      }
      int descriptor = call(CLibrary.OPEN, arena.allocateFrom(file.toString()), O_RDONLY_CLOEXEC);
      return descriptor < 0 ? null : new HeldFile(descriptor);
    } catch (IOException unreadable) {
      return null;
    }
  }

  /// Closes the file; call it once. A file without a name and without a reader is first freed in
  /// slices, which blocks in proportion to its size.
  public void free() {
    Path path = Path.of("/proc/self/fd/" + descriptor);
    try {
      // A file without a name gets no new reader after this check.
      if (Files.getAttribute(path, "unix:nlink").equals(0) && isOnlyDescriptor()) {
        BulkIo.free(FileChannel.open(path, StandardOpenOption.WRITE));
      }
    } catch (IOException ignored) {
      // The last close frees the blocks.
    } finally {
      close();
    }
  }

  /// Closes the file unchanged, in place of [#free].
  void close() {
    var _ = call(CLibrary.CLOSE, descriptor);
  }

  /// Linux grants a write lease only if the file has no other descriptor; see fcntl(2). An open
  /// during the lease would end this process with SIGIO, so the signal is one that is ignored.
  private boolean isOnlyDescriptor() {
    return call(CLibrary.FCNTL, descriptor, F_SETSIG, SIGURG) == 0
        && call(CLibrary.FCNTL, descriptor, F_SETLEASE, F_WRLCK) == 0
        && call(CLibrary.FCNTL, descriptor, F_SETLEASE, F_UNLCK) == 0;
  }

  private static int call(MethodHandle function, Object... arguments) {
    try {
      return (int) function.invokeWithArguments(arguments);
    } catch (Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call the C library", e);
    }
  }

  private static final class CLibrary {
    private static final Linker.Option VARIADIC = Linker.Option.firstVariadicArg(2);
    static final MethodHandle OPEN =
        link("open", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT), VARIADIC);
    static final MethodHandle FCNTL =
        link("fcntl", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT), VARIADIC);
    static final MethodHandle CLOSE = link("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

    private static MethodHandle link(
        String name, FunctionDescriptor type, Linker.Option... options) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
    }
  }
}
