package dev.etcdj.server.main;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Locale;

/// Calls functions of the C library that a process needs only once. Each call links its function
/// again, which takes milliseconds.
@SuppressWarnings("restricted")
final class Libc {
  private static final int EINTR = 4;

  private Libc() {}

  /// Calls a function that returns an integer, and -1 when it fails. It repeats a call that a
  /// signal interrupted, except for `close`, which has then freed the descriptor.
  ///
  /// @throws IOException with the function's name and the text of `errno`
  static long call(String name, FunctionDescriptor type, Object... arguments) throws IOException {
    MemoryLayout layout = Linker.Option.captureStateLayout();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(layout);
      MethodHandle function = link(name, type, Linker.Option.captureCallState("errno"));
      long offset = layout.byteOffset(MemoryLayout.PathElement.groupElement("errno"));
      while (true) {
        long result = ((Number) invoke(function.bindTo(state), arguments)).longValue();
        if (result != -1) {
          return result;
        }
        int errno = state.get(JAVA_INT, offset);
        if (errno != EINTR || name.equals("close")) {
          throw new IOException(name + ": " + errorText(errno));
        }
      }
    }
  }

  private static String errorText(int errno) {
    MemorySegment text =
        (MemorySegment) invoke(link("strerror", FunctionDescriptor.of(ADDRESS, JAVA_INT)), errno);
    return text.reinterpret(Long.MAX_VALUE).getString(0).toLowerCase(Locale.ROOT);
  }

  private static MethodHandle link(String name, FunctionDescriptor type, Linker.Option... options) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type, options);
  }

  private static Object invoke(MethodHandle function, Object... arguments) {
    try {
      return function.invokeWithArguments(arguments);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call the C library", e);
    }
  }
}
