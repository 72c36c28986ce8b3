package dev.etcdj.server.autojoin;

import java.util.function.IntConsumer;

/// The source of the number of members that the operator wants.
@FunctionalInterface
public interface WantedSize {
  /// The size could not be read, or all members are to stop. Nothing is decided from it.
  int UNKNOWN = 0;

  /// Reads the size again, without blocking.
  ///
  /// @param result is called once, on any thread, with the size or [#UNKNOWN]
  void read(IntConsumer result);
}
