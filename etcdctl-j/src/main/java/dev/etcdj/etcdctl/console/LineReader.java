package dev.etcdj.etcdctl.console;

import dev.etcdj.etcdctl.text.RawText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Lines of an input, read no further than asked. A last line without its end does not count.
public final class LineReader {
  private final InputStream in;

  /// Over `in`, which should be buffered.
  public LineReader(InputStream in) {
    this.in = in;
  }

  /// The next line without its end; null: there is none.
  ///
  /// @throws Failure when it cannot be read
  public @Nullable String next() {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    return readInto(line) ? RawText.decode(line.toByteArray()) : null;
  }

  /// The next line, or all that is left if no line ends.
  public String nextOrRest() {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    var _ = readInto(line);
    return RawText.decode(line.toByteArray());
  }

  private boolean readInto(ByteArrayOutputStream line) {
    try {
      for (int b = in.read(); b >= 0; b = in.read()) {
        if (b == '\n') {
          return true;
        }
        line.write(b);
      }
      return false;
    } catch (IOException e) {
      throw new Failure(
          Failure.INVALID_INPUT,
          "read /dev/stdin: " + String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT));
    }
  }
}
