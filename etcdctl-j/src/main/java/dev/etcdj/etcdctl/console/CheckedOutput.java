package dev.etcdj.etcdctl.console;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/// Keeps the cause of a failed write, which a `PrintStream` discards.
final class CheckedOutput extends FilterOutputStream {
  /// Written by any thread that prints, and read by the command's thread.
  private volatile @Nullable IOException failure;

  CheckedOutput(OutputStream out) {
    super(out);
  }

  @Nullable IOException failure() {
    return failure;
  }

  @Override
  public void write(byte[] bytes, int offset, int length) {
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      failure = e;
    }
  }
}
