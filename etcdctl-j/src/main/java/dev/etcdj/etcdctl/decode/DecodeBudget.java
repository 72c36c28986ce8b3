package dev.etcdj.etcdctl.decode;

import java.io.IOException;

/// Bounds the stack, the heap and the output that one value may cost. A value beyond a limit is
/// not decoded. It is used by one thread.
final class DecodeBudget {
  /// The largest value, also after decompression. The API server takes requests of up to 3 MiB.
  static final int MAX_BYTES = 4 << 20;

  static final int MAX_DEPTH = 200;

  /// An element also costs its depth, because its line is indented by that.
  private static final int ELEMENT_COST = 16;

  private long remaining = 400_000L * ELEMENT_COST;

  /// A limit is reached. Unlike after a syntax error, a reader must not try another format.
  static final class Exceeded extends IOException {
    private static final long serialVersionUID = 1L;

    Exceeded(String reason) {
      super(reason);
    }
  }

  static void checkSize(long bytes) throws Exceeded {
    if (bytes < 0 || bytes > MAX_BYTES) {
      throw new Exceeded("it is larger than " + (MAX_BYTES >> 20) + " MiB");
    }
  }

  /// Counts one element at `depth`.
  void charge(int depth) throws Exceeded {
    if (depth > MAX_DEPTH) {
      throw new Exceeded("it is nested more than " + MAX_DEPTH + " levels deep");
    }
    remaining -= ELEMENT_COST + depth;
    if (remaining < 0) {
      throw new Exceeded("it has too many fields");
    }
  }
}
