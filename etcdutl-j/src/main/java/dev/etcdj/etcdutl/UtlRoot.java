package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.StoreLock;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;

/// The global flags, and the streams that commands print to.
final class UtlRoot {
  static final List<Flag> FLAGS =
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

  final PrintStream out;
  final PrintStream err;
  final long timeoutNanos;
  final String format;

  UtlRoot(PrintStream out, PrintStream err, Arguments line) {
    this.out = out;
    this.err = err;
    timeoutNanos = GoDuration.parse(line.text("timeout")).toNanos();
    format = line.text("write-out");
  }

  /// @throws Failure when `--write-out` names no format
  UtlPrinter printer() {
    return new UtlPrinter(out, format);
  }

  /// Waits for at most `--timeout` until no etcd writes to `file`.
  StoreLock lock(Path file) throws OfflineException {
    return StoreLock.take(file, timeoutNanos);
  }
}
