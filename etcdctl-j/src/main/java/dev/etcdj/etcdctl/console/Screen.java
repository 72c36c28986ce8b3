package dev.etcdj.etcdctl.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import org.jline.terminal.Attributes;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.utils.InfoCmp.Capability;
import org.jline.utils.ShutdownHooks;
import org.jspecify.annotations.Nullable;

/// The whole window of a terminal, for a text that is written anew again and again. Closing gives
/// back the window as it was.
///
/// A command that has a screen expects the [Interruption], so that it closes the screen when the
/// process is ended from outside, too.
/// Thread: that of the command.
public final class Screen implements AutoCloseable {
  /// What `key` returns when none was pressed in time.
  public static final int NO_KEY = -2;

  /// What `key` returns for Ctrl-C.
  public static final int CTRL_C = 3;

  private final Terminal terminal;
  private final Attributes before;

  private Screen(Terminal terminal) {
    this.terminal = terminal;
    this.before = terminal.enterRawMode();
    Attributes raw = terminal.getAttributes();
    // Ctrl-C comes as a key, and Ctrl-Z cannot leave the shell with a window that is not its own.
    raw.setLocalFlag(Attributes.LocalFlag.ISIG, false);
    terminal.setAttributes(raw);
    terminal.puts(Capability.enter_ca_mode);
    terminal.puts(Capability.cursor_invisible);
    terminal.flush();
  }

  /// Takes the window; null when there is none, or one that only knows lines.
  public static @Nullable Screen open() {
    java.io.Console console = System.console();
    if (console == null || !console.isTerminal()) {
      return null;
    }
    // JLine's hook would close the terminal under a command that is about to do so itself.
    System.setProperty(ShutdownHooks.PROP_DISABLE_SHUTDOWN_HOOK, "true");
    try {
      // Signals stay with the JVM, whose end they are.
      Terminal terminal =
          TerminalBuilder.builder().system(true).dumb(true).nativeSignals(false).build();
      if (terminal.getStringCapability(Capability.cursor_address) == null) {
        terminal.close();
        return null;
      }
      return new Screen(terminal);
    } catch (IOException e) {
      return null;
    }
  }

  /// Characters in a line.
  public int columns() {
    return terminal.getColumns();
  }

  /// Lines.
  public int rows() {
    return terminal.getRows();
  }

  /// Writes `lines` over what is there; what does not fit is cut off.
  public void show(List<String> lines) {
    int columns = columns();
    int shown = Math.min(lines.size(), rows());
    for (int row = 0; row < shown; row++) {
      String line = lines.get(row);
      terminal.puts(Capability.cursor_address, row, 0);
      terminal
          .writer()
          .write(
              line.codePointCount(0, line.length()) <= columns
                  ? line
                  : line.substring(0, line.offsetByCodePoints(0, columns)));
      if (line.codePointCount(0, line.length()) < columns) {
        terminal.puts(Capability.clr_eol);
      }
    }
    if (shown < rows()) {
      terminal.puts(Capability.cursor_address, shown, 0);
      terminal.puts(Capability.clr_eos);
    }
    terminal.flush();
  }

  /// Waits for a key.
  ///
  /// @return its character, `NO_KEY`, or -1 when the terminal has gone
  public int key(Duration patience) {
    try {
      return terminal.reader().read(patience.toMillis());
    } catch (IOException e) {
      return -1;
    }
  }

  @Override
  public void close() {
    terminal.puts(Capability.cursor_normal);
    terminal.puts(Capability.exit_ca_mode);
    terminal.flush();
    terminal.setAttributes(before);
    try {
      terminal.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
