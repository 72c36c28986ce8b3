package dev.etcdj.etcdutl.command.store;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.etcdutl.offline.BackupStatus;
import dev.etcdj.etcdutl.offline.HistoryHash;
import dev.etcdj.etcdutl.offline.Migration;
import dev.etcdj.etcdutl.offline.OfflineDefragmentation;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.convert.StorageVersion;
import java.nio.file.Path;

/// etcdutl's commands that work on one store. A command checks the number of its arguments itself,
/// because etcdutl's message and exit status differ by command.
public final class StoreCommands {
  public static final OfflineCommand DEFRAG =
      OfflineCommand.of(
              "defrag", "[flags]", "Defragments the storage of the etcd", StoreCommands::defrag)
          .with(
              Flag.text(
                  "data-dir", "", "Required. Defragments a data directory not in use by etcd."))
          .requiring("data-dir");

  public static final OfflineCommand HASH_KV =
      OfflineCommand.of(
              "hashkv",
              "<filename> [flags]",
              "Prints the KV history hash of a given file",
              StoreCommands::hashKv)
          .with(Flag.number("rev", "maximum revision to hash (default: latest revision)"))
          .checking(Arguments::only);

  public static final OfflineCommand MIGRATE =
      OfflineCommand.of(
              "migrate",
              "[flags]",
              "Migrates schema of etcd data dir files to make them compatible with different etcd"
                  + " version",
              StoreCommands::migrate)
          .with(
              Flag.text("data-dir", "", "Path to the etcd data dir"),
              Flag.bool(
                  "force",
                  "Ignore migration failure and forcefully override storage version. Not recommended."),
              Flag.text(
                  "target-version",
                  "",
                  "Target etcd version to migrate contents of data dir. Minimal value 3.5."
                      + " Format \"X.Y\" for example 3.6."),
              Flag.text(
                  "wal-dir",
                  "",
                  "Path to the member's WAL directory, if it is not in the data dir"))
          .requiring("data-dir", "target-version");

  public static final OfflineCommand STATUS =
      OfflineCommand.of(
          "snapshot status",
          "<filename> [flags]",
          "Gets backend snapshot status of a given file",
          StoreCommands::status);

  private StoreCommands() {}

  private static void defrag(Arguments line, CommandContext context) {
    Path dataDir = line.path("data-dir");
    try {
      OfflineDefragmentation.run(dataDir);
    } catch (OfflineException | RuntimeException e) {
      throw new Failure(
          Failure.ERROR,
          "Failed to defragment etcd data[%s] (%s)".formatted(dataDir, e.getMessage()));
    }
  }

  private static void hashKv(Arguments line, CommandContext context) throws OfflineException {
    Path file = Path.of(line.only());
    StorePrinter printer = new StorePrinter(context);
    try (StoreLock _ = context.lock(file)) {
      printer.print(HistoryHash.of(file, line.number("rev")));
    }
  }

  private static void migrate(Arguments line, CommandContext context)
      throws OfflineException, StartException {
    String target = line.text("target-version");
    String[] parts = target.split("\\.", -1);
    Failure.require(
        parts.length == 2,
        "wrong target version format, expected \"X.Y\", got \"%s\"".formatted(target));
    int major = versionPart(parts[0]);
    int minor = versionPart(parts[1]);
    Failure.require(
        major > 3 || (major == 3 && minor >= 5),
        "target version \"%s\" not supported. Minimal \"3.5\"".formatted(target));
    StorageVersion version = new StorageVersion(major, minor);
    Migration.run(CommandContext.dataDir(line), version, line.is("force"), context.timeoutNanos);
  }

  private static int versionPart(String text) {
    Failure.require(
        text.matches("[0-9]{1,9}"),
        "failed to parse target version: strconv.ParseInt: parsing \"%s\": invalid syntax"
            .formatted(text));
    return Integer.parseInt(text);
  }

  private static void status(Arguments line, CommandContext context) throws OfflineException {
    Failure.require(line.size() == 1, "snapshot status requires exactly one argument");
    Path file = Path.of(line.only());
    StorePrinter printer = new StorePrinter(context);
    try (StoreLock _ = context.lock(file)) {
      printer.print(BackupStatus.of(file));
    }
  }
}
