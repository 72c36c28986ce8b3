package dev.etcdj.wal.io;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Calls the functions of the C library that the JDK lacks. The first call of a function links it,
/// which takes milliseconds, and each call boxes its arguments. So it is not for hot paths.
/// Thread-safe.
@SuppressWarnings("restricted")
public final class Libc {
  public static final boolean IS_LINUX = "Linux".equals(System.getProperty("os.name"));

  // Linux's values.
  public static final int O_CLOEXEC = 0x80000;
  public static final int POSIX_FADV_DONTNEED = 4;
  public static final int EAGAIN = 11;
  static final int EINTR = 4;

  private static final Map<String, MethodHandle> LINKED = new ConcurrentHashMap<>();

  private Libc() {}

  /// Calls a function that returns an integer, and -1 when it fails. It repeats a call that a
  /// signal interrupted, except for `close`, which has then freed the descriptor.
  ///
  /// @param arguments an `Integer` for an int, a `Long` for 64 bits, a `MemorySegment` for a
  ///     pointer, and a `Path` for a file's name. Every call of a function has the same types.
  /// @return the function's result, or the negative `errno` if it has failed
  public static int call(String name, Object... arguments) {
    MethodHandle function = LINKED.computeIfAbsent(name, _ -> link(name, arguments));
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
      Object[] all = new Object[1 + arguments.length];
      all[0] = state;
      for (int i = 0; i < arguments.length; i++) {
        all[i + 1] =
            arguments[i] instanceof Path path ? arena.allocateFrom(path.toString()) : arguments[i];
      }
      int result;
      do {
        result = (int) invoke(function, all);
        // Outside Windows, the state is `errno` alone.
        result = result == -1 ? -state.get(JAVA_INT, 0) : result;
      } while (result == -EINTR && !name.equals("close"));
      return result;
    }
  }

  /// As [#call], for a function that must succeed.
  ///
  /// @throws IOException with the function's name and the text of `errno`
  public static int require(String name, Object... arguments) throws IOException {
    int result = call(name, arguments);
    if (result < 0) {
      MethodHandle strerror = link("strerror", FunctionDescriptor.of(ADDRESS, JAVA_INT));
      MemorySegment text = ((MemorySegment) invoke(strerror, -result)).reinterpret(Long.MAX_VALUE);
      throw new IOException(name + ": " + text.getString(0).toLowerCase(Locale.ROOT));
    }
    return result;
  }

  private static MethodHandle link(String name, Object[] arguments) {
    MemoryLayout[] layouts = new MemoryLayout[arguments.length];
    for (int i = 0; i < layouts.length; i++) {
      layouts[i] =
          arguments[i] instanceof Integer
              ? JAVA_INT
              : arguments[i] instanceof Long ? JAVA_LONG : ADDRESS;
    }
    FunctionDescriptor type = FunctionDescriptor.of(JAVA_INT, layouts);
    Linker.Option errno = Linker.Option.captureCallState("errno");
    return name.equals("open") || name.equals("fcntl")
        ? link(name, type, errno, Linker.Option.firstVariadicArg(2))
        : link(name, type, errno);
  }

  private static MethodHandle link(String name, FunctionDescriptor type, Linker.Option... options) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
  }

  private static Object invoke(MethodHandle function, Object... arguments) {
    try {
      return function.invokeWithArguments(arguments);
    } catch (Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call the C library", e);
    }
  }
}
