package dev.etcdj.etcdutl;

import static picocli.CommandLine.ScopeType.INHERIT;

import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.StoreLock;
import java.io.PrintStream;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The root of the command tree: the global flags, and the streams that commands print to.
@Command(
    name = "etcdutl",
    subcommands = {
      UtlCommands.Completion.class,
      UtlCommands.Defrag.class,
      UtlCommands.HashKv.class,
      UtlCommands.Help.class,
      UtlCommands.Migrate.class,
      UtlCommands.Snapshot.class,
      UtlCommands.PrintVersion.class,
      UtlCommands.Refetch.class,
      UtlRecoverQuorum.class,
      UtlSetAside.class,
      UtlCheck.class,
      UtlDu.class,
      UtlBackup.class,
      UtlUndo.class
    })
final class UtlRoot {
  final PrintStream out;
  final PrintStream err;

  @Option(
      names = {"-h", "--help"},
      scope = INHERIT,
      usageHelp = true)
  boolean help;

  @Option(
      names = "--timeout",
      scope = INHERIT,
      paramLabel = "duration",
      defaultValue = "10s",
      converter = UtlValues.Nanos.class,
      description = "time to wait to obtain a file lock on db file, 0 to block indefinitely")
  long timeoutNanos;

  @Option(
      names = {"-w", "--write-out"},
      scope = INHERIT,
      paramLabel = "string",
      defaultValue = "simple",
      description = "set the output format (fields, json, protobuf, simple, table)")
  String format = "";

  UtlRoot(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  /// @throws UtlFailure when `--write-out` names no format
  UtlPrinter printer() throws UtlFailure {
    return new UtlPrinter(out, format);
  }

  /// Waits for at most `--timeout` until no etcd writes to `file`.
  StoreLock lock(Path file) throws OfflineException {
    return StoreLock.take(file, timeoutNanos);
  }
}
