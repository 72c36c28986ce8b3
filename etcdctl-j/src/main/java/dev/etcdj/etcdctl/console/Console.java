package dev.etcdj.etcdctl.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.etcdctl.text.RawText;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/// What surrounds a command: its streams and its environment. Output is buffered until `flush`.
/// All text is [RawText].
public final class Console {
  private static final int BUFFER_BYTES = 64 << 10;

  private final InputStream in;
  private final CheckedOutput checked;
  private final PrintStream out;
  private final PrintStream err;
  private final Map<String, String> environment;
  private final Interruption interruption = new Interruption();

  /// Over these streams.
  public Console(
      InputStream in, OutputStream out, OutputStream err, Map<String, String> environment) {
    this.in = in;
    this.checked = new CheckedOutput(out);
    this.out =
        new PrintStream(
            new BufferedOutputStream(checked, BUFFER_BYTES), false, StandardCharsets.UTF_8);
    this.err = new PrintStream(err, true, StandardCharsets.UTF_8);
    this.environment = Map.copyOf(environment);
  }

  /// Environment variables by name.
  public Map<String, String> environment() {
    return environment;
  }

  /// Ctrl-C and signals.
  public Interruption interruption() {
    return interruption;
  }

  /// Standard input.
  public InputStream in() {
    return in;
  }

  /// Prints text.
  public void print(String text) {
    out.writeBytes(RawText.encode(text));
  }

  /// Prints a line.
  public void line(String text) {
    out.writeBytes(RawText.encode(text));
    out.write('\n');
  }

  /// Prints bytes as they are.
  public void bytes(ByteString bytes) {
    bytes(bytes.toByteArray());
  }

  /// Prints bytes as they are.
  public void bytes(byte[] bytes) {
    out.writeBytes(bytes);
  }

  /// Prints a message in protobuf's wire format, without a copy of all of it.
  public void message(MessageLite message) {
    try {
      message.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Prints a line on standard error, behind everything printed so far.
  public void errorLine(String text) {
    flush();
    err.writeBytes(RawText.encode(text));
    err.print('\n');
    err.flush();
  }

  /// Hands on what has been printed, and tells whether there is still somebody to read it.
  public boolean delivers() {
    flush();
    return checked.failure() == null;
  }

  /// Hands on what has been printed.
  ///
  /// @throws Failure if output was lost, as on a full disk. A reader may close its pipe early.
  public void requireWritten() {
    flush();
    IOException failure = checked.failure();
    if (failure != null && !StandardStream.isBrokenPipe(failure)) {
      throw new Failure(Failure.ERROR, "cannot write the output: " + failure.getMessage());
    }
  }

  /// Hands on what has been printed.
  public void flush() {
    out.flush();
  }
}
