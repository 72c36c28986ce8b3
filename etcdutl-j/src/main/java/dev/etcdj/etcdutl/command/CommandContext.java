package dev.etcdj.etcdutl.command;

import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.server.durable.DataDir;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;

/// The global flags, and the streams that commands print to.
public final class CommandContext {
  public static final List<Flag> FLAGS =
      List.of(
          Flag.duration(
              "timeout",
              "10s",
              "time to wait to obtain a file lock on db file, 0 to block indefinitely"),
          Flag.text(
                  "write-out",
                  "simple",
                  "set the output format (fields, json, protobuf, simple, table)")
              .withLetter('w'));

  public final PrintStream out;
  public final PrintStream err;
  public final long timeoutNanos;
  public final String format;

  public CommandContext(PrintStream out, PrintStream err, Arguments line) {
    this.out = out;
    this.err = err;
    timeoutNanos = GoDuration.parse(line.text("timeout")).toNanos();
    format = line.text("write-out");
  }

  /// Returns whether `--write-out` asks a command that etcdutl lacks for JSON.
  ///
  /// @throws Failure if it asks for neither JSON nor text
  public boolean isJson() {
    if (!List.of("simple", "table", "json").contains(format)) {
      throw unsupportedFormat();
    }
    return format.equals("json");
  }

  /// Returns the failure of a command that cannot print what `--write-out` asks for.
  public Failure unsupportedFormat() {
    return new Failure(Failure.BAD_FEATURE, format + " not supported as output format");
  }

  /// Returns the directories that `--data-dir` and `--wal-dir` name.
  public static DataDir dataDir(Arguments line) {
    Path wal = line.pathOrNull("wal-dir");
    return wal == null
        ? new DataDir(line.path("data-dir"))
        : new DataDir(line.path("data-dir"), wal);
  }

  /// Returns the streams and the environment in the form that the code of etcdctl-j uses.
  public Console console() {
    return new Console(System.in, out, err, System.getenv());
  }

  /// Waits for at most `--timeout` until no etcd writes to `file`.
  public StoreLock lock(Path file) throws OfflineException {
    return StoreLock.take(file, timeoutNanos);
  }
}
