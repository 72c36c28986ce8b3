package dev.etcdj.mvcc.backend;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Tells the system how a mapped file will be read. Does something on Linux only. Any thread.
enum Madvise {
  /// A page fault reads only its own page.
  RANDOM(1),

  /// Starts to read the pages into the system's cache.
  WILL_NEED(3),

  /// Unmaps the pages. Memory that is not a mapped file would lose its contents.
  DONT_NEED(4);

  private static final @Nullable MethodHandle MADVISE = load();

  private final int code;

  Madvise(int code) {
    this.code = code;
  }

  /// The system may ignore it. It does if `address` is not the beginning of a page.
  void advise(long address, long length) {
    if (MADVISE != null) {
      try {
        int ignored = (int) MADVISE.invokeExact(address, length, code);
      } catch (Throwable e) {
        throw new IllegalStateException("madvise", e);
      }
    }
  }

  private static @Nullable MethodHandle load() {
    if (!System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("linux")) {
      return null;
    }
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow("madvise"),
        FunctionDescriptor.of(
            ValueLayout.JAVA_INT,
            ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_INT));
  }
}
