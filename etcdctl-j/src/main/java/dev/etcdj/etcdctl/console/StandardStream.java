package dev.etcdj.etcdctl.console;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/// Standard output or standard error. It reports a reader that has gone, because the JVM ignores
/// the SIGPIPE that would end another program.
public final class StandardStream extends OutputStream {
  private final OutputStream out;
  private final Runnable onBrokenPipe;

  /// @param onBrokenPipe runs on the writing thread, before the write fails
  public StandardStream(FileDescriptor descriptor, Runnable onBrokenPipe) {
    this.out = new FileOutputStream(descriptor);
    this.onBrokenPipe = onBrokenPipe;
  }

  /// The JDK reports only the C library's text. The launchers keep it from being translated.
  static boolean isBrokenPipe(IOException failure) {
    return "Broken pipe".equals(failure.getMessage());
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value});
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      if (isBrokenPipe(e)) {
        onBrokenPipe.run();
      }
      throw e;
    }
  }
}
