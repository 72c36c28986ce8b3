package dev.etcdj.etcdutl.offline;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Keeps etcd from writing to a file that is read: the lock it holds on its store while it runs,
/// shared by readers. That is `flock` of the C library, of which Java's own file locks know
/// nothing.
public final class StoreLock implements AutoCloseable {
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int O_CLOEXEC = 0x80000;
  private static final int LOCK_SHARED_NOW = 1 | 4;
  private static final int EAGAIN = 11;
  private static final int NONE = -1;

  private final int descriptor;

  private StoreLock(int descriptor) {
    this.descriptor = descriptor;
  }

  /// Waits until nobody writes to `file`. Where there is no such lock (another system, a network's
  /// file system, no such file), goes on without it.
  ///
  /// @param waitNanos 0: as long as it takes
  /// @throws OfflineException when somebody still does after that time
  public static StoreLock take(Path file, long waitNanos) throws OfflineException {
    if (!System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("linux")) {
      return new StoreLock(NONE);
    }
    StoreLock lock = new StoreLock(open(file));
    long waited = 0;
    while (lock.descriptor != NONE && !lock.tryShared()) {
      if (waitNanos > 0 && waited >= waitNanos) {
        lock.close();
        throw new OfflineException(
            file
                + " is in use: stop the etcd that uses it, or take a backup of it (etcdctl"
                + " snapshot save)");
      }
      LockSupport.parkNanos(PAUSE_NANOS);
      waited += PAUSE_NANOS;
    }
    return lock;
  }

  private static int open(Path file) {
    try (Arena arena = Arena.ofConfined()) {
      return (int) C.OPEN.invokeExact(arena.allocateFrom(file.toString()), O_CLOEXEC);
    } catch (Throwable failure) {
      throw new IllegalStateException(failure);
    }
  }

  private boolean tryShared() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
      int result = (int) C.FLOCK.invokeExact(state, descriptor, LOCK_SHARED_NOW);
      return result == 0 || state.get(ValueLayout.JAVA_INT, 0) != EAGAIN;
    } catch (Throwable failure) {
      throw new IllegalStateException(failure);
    }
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
