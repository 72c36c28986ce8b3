package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.offline.BackupStatus;
import dev.etcdj.etcdutl.offline.HistoryHash;
import dev.etcdj.etcdutl.offline.Migration;
import dev.etcdj.etcdutl.offline.OfflineDefragmentation;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.server.cluster.version.Version;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.RefetchRequest;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.convert.StorageVersion;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The commands with their flags, except for [UtlRestore]. A command takes any number of arguments
/// and checks that number itself, because etcdutl's message and exit status differ by command.
final class UtlCommands {
  /// The value of a path flag that is empty or not given.
  static final Path NO_PATH = Path.of("");

  static final String WAL_DIR = "Path to the WAL directory (use --data-dir if none given)";

  private UtlCommands() {}

  static final class Defrag implements UtlCommand {
    static final UtlSpec SPEC =
        UtlSpec.of("defrag", "[flags]", "Defragments the storage of the etcd", Defrag::new)
            .with(
                Flag.text(
                    "data-dir", "", "Required. Defragments a data directory not in use by etcd."))
            .requiring("data-dir");

    private final Path dataDir;

    Defrag(Arguments line) {
      dataDir = line.path("data-dir");
    }

    @Override
    public void run(UtlRoot root) {
      try {
        OfflineDefragmentation.run(dataDir);
      } catch (OfflineException | RuntimeException e) {
        throw new Failure(
            Failure.ERROR,
            "Failed to defragment etcd data[%s] (%s)".formatted(dataDir, e.getMessage()));
      }
    }
  }

  static final class HashKv implements UtlCommand {
    static final UtlSpec SPEC =
        UtlSpec.of(
                "hashkv",
                "<filename> [flags]",
                "Prints the KV history hash of a given file",
                HashKv::new)
            .with(Flag.number("rev", "maximum revision to hash (default: latest revision)"));

    private final Path file;
    private final long revision;

    HashKv(Arguments line) {
      file = Path.of(line.only());
      revision = line.number("rev");
    }

    @Override
    public void run(UtlRoot root) throws OfflineException {
      UtlPrinter printer = root.printer();
      try (StoreLock _ = root.lock(file)) {
        printer.print(HistoryHash.of(file, revision));
      }
    }
  }

  static final class Migrate implements UtlCommand {
    static final UtlSpec SPEC =
        UtlSpec.of(
                "migrate",
                "[flags]",
                "Migrates schema of etcd data dir files to make them compatible with different etcd"
                    + " version",
                Migrate::new)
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

    private final Path dataDir;
    private final boolean force;
    private final String target;
    private final Path walDir;

    Migrate(Arguments line) {
      dataDir = line.path("data-dir");
      force = line.is("force");
      target = line.text("target-version");
      walDir = line.path("wal-dir");
    }

    @Override
    public void run(UtlRoot root) throws OfflineException, StartException {
      if (!target.matches("[^.]*\\.[^.]*")) {
        throw new Failure(
            Failure.BAD_ARGS,
            "wrong target version format, expected \"X.Y\", got \"%s\"".formatted(target));
      }
      int dot = target.indexOf('.');
      int major = versionPart(target.substring(0, dot));
      int minor = versionPart(target.substring(dot + 1));
      if (major < 3 || (major == 3 && minor < 5)) {
        throw new Failure(
            Failure.BAD_ARGS,
            "target version \"%s\" not supported. Minimal \"3.5\"".formatted(target));
      }
      DataDir dir = walDir.equals(NO_PATH) ? new DataDir(dataDir) : new DataDir(dataDir, walDir);
      Migration.run(dir, new StorageVersion(major, minor), force, root.timeoutNanos);
    }

    private static int versionPart(String text) {
      if (!text.matches("[0-9]{1,9}")) {
        throw new Failure(
            Failure.BAD_ARGS,
            "failed to parse target version: strconv.ParseInt: parsing \"%s\": invalid syntax"
                .formatted(text));
      }
      return Integer.parseInt(text);
    }
  }

  static final class Status implements UtlCommand {
    static final UtlSpec SPEC =
        UtlSpec.of(
            "snapshot status",
            "<filename> [flags]",
            "Gets backend snapshot status of a given file",
            Status::new);

    private final List<Path> files;

    Status(Arguments line) {
      files = line.positional().stream().map(Path::of).toList();
    }

    @Override
    public void run(UtlRoot root) throws OfflineException {
      Path file = onlyFile("snapshot status", files);
      UtlPrinter printer = root.printer();
      try (StoreLock _ = root.lock(file)) {
        printer.print(BackupStatus.of(file));
      }
    }
  }

  static final class PrintVersion implements UtlCommand {
    static final UtlSpec SPEC =
        UtlSpec.of("version", "[flags]", "Prints the version of etcdutl", _ -> new PrintVersion());

    @Override
    public void run(UtlRoot root) {
      root.out.print("etcdutl version: " + Version.ETCD + "\n");
      root.out.print("API version: " + Version.ETCD.replaceFirst("\\.[0-9]+$", "") + "\n");
    }
  }

  static final class Refetch implements UtlCommand {
    static final UtlSpec SPEC =
        UtlSpec.of(
                "refetch",
                "--data-dir {dir} [flags]",
                "Makes a damaged member fetch all data from its cluster at its next start",
                Refetch::new)
            .with(
                Flag.text(
                    "data-dir",
                    "",
                    "Path to the data directory of the member, which must be stopped"),
                Flag.text("wal-dir", "", WAL_DIR))
            .requiring("data-dir");

    private final Path dataDir;
    private final Path walDir;

    Refetch(Arguments line) {
      dataDir = line.path("data-dir");
      walDir = line.path("wal-dir");
    }

    @Override
    public void run(UtlRoot root) throws StartException {
      boolean knowsVote = RefetchRequest.write(dataDir, orNull(walDir));
      root.out.print(
          "The member will fetch all data from its cluster at its next start. "
              + (knowsVote
                  ? "A majority of the voters must be running then.\n"
                  : "Its WAL does not record its vote, so all other voters must be running then.\n"));
    }
  }

  static @Nullable Path orNull(Path flag) {
    return flag.equals(NO_PATH) ? null : flag;
  }

  static Path onlyFile(String command, List<Path> files) {
    if (files.size() != 1) {
      throw new Failure(Failure.BAD_ARGS, command + " requires exactly one argument");
    }
    return files.getFirst();
  }
}
