package dev.etcdj.etcdutl;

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
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The commands with their flags, except for [UtlRestore]. A command takes any number of arguments
/// and checks that number itself, because etcdutl's message and exit status differ by command.
final class UtlCommands {
  /// The value of a path flag that is empty or not given.
  static final Path NO_PATH = Path.of("");

  static final String WAL_DIR = "Path to the WAL directory (use --data-dir if none given)";

  private UtlCommands() {}

  @Command(
      name = "completion",
      customSynopsis = "[bash|zsh|fish|powershell]",
      description = "Generate completion script")
  static final class Completion implements UtlCommand {
    @Parameters(completionCandidates = Shells.class)
    List<String> shells = new ArrayList<>();

    @Override
    public void run(UtlRoot root) throws UtlFailure {
      root.out.print(UtlCompletion.script(UtlCommandLine.of(root), only(shells)));
    }
  }

  static final class Shells implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return List.of("bash", "zsh", "fish", "powershell").iterator();
    }
  }

  @Command(
      name = "defrag",
      customSynopsis = "[flags]",
      description = "Defragments the storage of the etcd")
  static final class Defrag implements UtlCommand {
    @Option(
        names = "--data-dir",
        required = true,
        paramLabel = "string",
        description = "Required. Defragments a data directory not in use by etcd.")
    Path dataDir = NO_PATH;

    @Override
    public void run(UtlRoot root) throws UtlFailure {
      try {
        OfflineDefragmentation.run(dataDir);
      } catch (OfflineException | RuntimeException e) {
        throw new UtlFailure(
            UtlFailure.ERROR,
            "Failed to defragment etcd data[%s] (%s)".formatted(dataDir, e.getMessage()));
      }
    }
  }

  @Command(
      name = "hashkv",
      customSynopsis = "<filename> [flags]",
      description = "Prints the KV history hash of a given file")
  static final class HashKv implements UtlCommand {
    @Parameters List<Path> files = new ArrayList<>();

    @Option(
        names = "--rev",
        paramLabel = "int",
        converter = UtlValues.Signed.class,
        description = "maximum revision to hash (default: latest revision)")
    long revision;

    @Override
    public void run(UtlRoot root) throws UtlFailure, OfflineException {
      Path file = only(files);
      UtlPrinter printer = root.printer();
      try (StoreLock _ = root.lock(file)) {
        printer.print(HistoryHash.of(file, revision));
      }
    }
  }

  @Command(
      name = "help",
      helpCommand = true,
      customSynopsis = "[command] [flags]",
      description = "Help about any command")
  static final class Help implements UtlCommand {
    @Parameters(completionCandidates = Topics.class)
    List<String> words = new ArrayList<>();

    @Override
    public void run(UtlRoot root) {
      CommandLine topic =
          UtlCommandLine.takeCommand(UtlCommandLine.of(root), new ArrayList<>(words));
      if (topic.getParent() == null && !words.isEmpty()) {
        root.err.print(
            words.stream().collect(Collectors.joining("` `", "Unknown help topic [`", "`]\n")));
        root.err.print(UtlUsage.of(topic));
      } else {
        root.out.print(UtlUsage.of(topic));
      }
    }
  }

  static final class Topics implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Stream.of(UtlRoot.class.getAnnotation(Command.class).subcommands())
          .filter(command -> command != Help.class)
          .map(command -> command.getAnnotation(Command.class).name())
          .iterator();
    }
  }

  @Command(
      name = "migrate",
      customSynopsis = "[flags]",
      description =
          "Migrates schema of etcd data dir files to make them compatible with different etcd"
              + " version")
  static final class Migrate implements UtlCommand {
    @Option(
        names = "--data-dir",
        required = true,
        paramLabel = "string",
        description = "Path to the etcd data dir")
    Path dataDir = NO_PATH;

    @Option(
        names = "--force",
        description =
            "Ignore migration failure and forcefully override storage version. Not recommended.")
    boolean force;

    @Option(
        names = "--target-version",
        required = true,
        paramLabel = "string",
        description =
            "Target etcd version to migrate contents of data dir. Minimal value 3.5."
                + " Format \"X.Y\" for example 3.6.")
    String target = "";

    @Option(
        names = "--wal-dir",
        paramLabel = "string",
        description = "Path to the member's WAL directory, if it is not in the data dir")
    Path walDir = NO_PATH;

    @Override
    public void run(UtlRoot root) throws UtlFailure, OfflineException, StartException {
      if (!target.matches("[^.]*\\.[^.]*")) {
        throw new UtlFailure(
            UtlFailure.BAD_ARGUMENTS,
            "wrong target version format, expected \"X.Y\", got \"%s\"".formatted(target));
      }
      int dot = target.indexOf('.');
      int major = versionPart(target.substring(0, dot));
      int minor = versionPart(target.substring(dot + 1));
      if (major < 3 || (major == 3 && minor < 5)) {
        throw new UtlFailure(
            UtlFailure.BAD_ARGUMENTS,
            "target version \"%s\" not supported. Minimal \"3.5\"".formatted(target));
      }
      DataDir dir = walDir.equals(NO_PATH) ? new DataDir(dataDir) : new DataDir(dataDir, walDir);
      Migration.run(dir, new StorageVersion(major, minor), force, root.timeoutNanos);
    }

    private static int versionPart(String text) throws UtlFailure {
      if (!text.matches("[0-9]{1,9}")) {
        throw new UtlFailure(
            UtlFailure.BAD_ARGUMENTS,
            "failed to parse target version: strconv.ParseInt: parsing \"%s\": invalid syntax"
                .formatted(text));
      }
      return Integer.parseInt(text);
    }
  }

  @Command(
      name = "snapshot",
      description = "Manages etcd node snapshots",
      subcommands = {UtlRestore.class, Status.class})
  static final class Snapshot {}

  @Command(
      name = "status",
      customSynopsis = "<filename> [flags]",
      description = "Gets backend snapshot status of a given file")
  static final class Status implements UtlCommand {
    @Parameters List<Path> files = new ArrayList<>();

    @Override
    public void run(UtlRoot root) throws UtlFailure, OfflineException {
      Path file = onlyFile("snapshot status", files);
      UtlPrinter printer = root.printer();
      try (StoreLock _ = root.lock(file)) {
        printer.print(BackupStatus.of(file));
      }
    }
  }

  @Command(
      name = "version",
      customSynopsis = "[flags]",
      description = "Prints the version of etcdutl")
  static final class PrintVersion implements UtlCommand {
    @Override
    public void run(UtlRoot root) {
      root.out.print("etcdutl version: " + Version.ETCD + "\n");
      root.out.print("API version: " + Version.ETCD.replaceFirst("\\.[0-9]+$", "") + "\n");
    }
  }

  @Command(
      name = "refetch",
      customSynopsis = "--data-dir {dir} [flags]",
      description = "Makes a damaged member fetch all data from its cluster at its next start")
  static final class Refetch implements UtlCommand {
    @Option(
        names = "--data-dir",
        required = true,
        paramLabel = "string",
        description = "Path to the data directory of the member, which must be stopped")
    Path dataDir = NO_PATH;

    @Option(names = "--wal-dir", paramLabel = "string", description = WAL_DIR)
    Path walDir = NO_PATH;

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

  static Path onlyFile(String command, List<Path> files) throws UtlFailure {
    if (files.size() != 1) {
      throw new UtlFailure(UtlFailure.BAD_ARGUMENTS, command + " requires exactly one argument");
    }
    return files.getFirst();
  }

  private static <T> T only(List<T> arguments) throws UtlFailure {
    if (arguments.size() != 1) {
      throw UtlFailure.misread("accepts 1 arg(s), received " + arguments.size());
    }
    return arguments.getFirst();
  }
}
