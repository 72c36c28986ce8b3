package dev.etcdj.server.durable.convert;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// A reader's share of the lock that etcd holds on its store while it runs. That lock is `flock` of
/// the C library, which Java's own file locks do not see.
public final class BboltLock implements AutoCloseable {
  private static final int O_CLOEXEC = 0x80000;
  private static final int LOCK_SHARED_NOW = 1 | 4;
  private static final int EINTR = 4;
  private static final int EAGAIN = 11;
  private static final int NONE = -1;

  private final int descriptor;

  private BboltLock(int descriptor) {
    this.descriptor = descriptor;
  }

  /// Keeps etcd from opening `file` for writing. If there is no such lock (another operating
  /// system, a network file system, a missing file), the result locks nothing.
  ///
  /// @return null if another process has the file open for writing
  public static @Nullable BboltLock tryTake(Path file) {
    if (!System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("linux")) {
      return new BboltLock(NONE);
    }
    BboltLock lock = new BboltLock(open(file));
    if (lock.descriptor == NONE || lock.tryShared()) {
      return lock;
    }
    lock.close();
    return null;
  }

  private static int open(Path file) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
      MemorySegment name = arena.allocateFrom(file.toString());
      int result;
      do {
        result = (int) C.OPEN.invokeExact(state, name, O_CLOEXEC);
      } while (result < 0 && errno(state) == EINTR);
      return result;
    } catch (Throwable failure) {
      throw new IllegalStateException(failure);
    }
  }

  private boolean tryShared() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
      int result;
      do {
        result = (int) C.FLOCK.invokeExact(state, descriptor, LOCK_SHARED_NOW);
      } while (result < 0 && errno(state) == EINTR);
      return result == 0 || errno(state) != EAGAIN;
    } catch (Throwable failure) {
      throw new IllegalStateException(failure);
    }
  }

  private static int errno(MemorySegment state) {
    return state.get(ValueLayout.JAVA_INT, 0);
  }

  @Override
  public void close() {
    if (descriptor != NONE) {
      try {
        int ignored = (int) C.CLOSE.invokeExact(descriptor);
      } catch (Throwable failure) {
        throw new IllegalStateException(failure);
      }
    }
  }

  /// Looked up when first needed.
  private static final class C {
    private static final Linker LINKER = Linker.nativeLinker();
    private static final SymbolLookup SYMBOLS = LINKER.defaultLookup();
    private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT;

    static final MethodHandle OPEN =
        LINKER.downcallHandle(
            SYMBOLS.findOrThrow("open"),
            FunctionDescriptor.of(INT, ValueLayout.ADDRESS, INT),
            Linker.Option.captureCallState("errno"),
            Linker.Option.firstVariadicArg(2));

    static final MethodHandle FLOCK =
        LINKER.downcallHandle(
            SYMBOLS.findOrThrow("flock"),
            FunctionDescriptor.of(INT, INT, INT),
            Linker.Option.captureCallState("errno"));

    static final MethodHandle CLOSE =
        LINKER.downcallHandle(SYMBOLS.findOrThrow("close"), FunctionDescriptor.of(INT, INT));
  }
}
