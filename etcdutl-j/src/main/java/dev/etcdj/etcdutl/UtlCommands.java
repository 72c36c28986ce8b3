package dev.etcdj.etcdutl;

import static dev.etcdj.etcdutl.UtlFlag.Kind.DURATION;
import static dev.etcdj.etcdutl.UtlFlag.Kind.INT;
import static dev.etcdj.etcdutl.UtlFlag.Kind.STRING;
import static dev.etcdj.etcdutl.UtlFlag.Kind.SWITCH;
import static dev.etcdj.etcdutl.UtlFlag.Kind.UINT;

import dev.etcdj.etcdutl.offline.BackupStatus;
import dev.etcdj.etcdutl.offline.HistoryHash;
import dev.etcdj.etcdutl.offline.OfflineDefragmentation;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.Restore;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.etcdutl.offline.StoreSchema;
import dev.etcdj.server.cluster.version.Version;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.RefetchRequest;
import dev.etcdj.server.durable.StartException;
import java.io.Console;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.LoggerFactory;

/// Every command, with its flags, and what it does.
final class UtlCommands {
  /// Flags that every command has.
  static final List<UtlFlag> GLOBAL =
      List.of(
          UtlFlag.of(
              "timeout",
              DURATION,
              "10s",
              "time to wait to obtain a file lock on db file, 0 to block indefinitely"),
          new UtlFlag(
              "write-out",
              'w',
              STRING,
              "simple",
              false,
              "set the output format (fields, json, protobuf, simple, table)"));

  private static final List<UtlFlag> RESTORE =
      List.of(
          UtlFlag.of(
              "bump-revision", UINT, "0", "How much to increase the latest revision after restore"),
          UtlFlag.of("data-dir", STRING, "", "Path to the output data directory"),
          UtlFlag.of(
              "initial-advertise-peer-urls",
              STRING,
              "http://localhost:2380",
              "List of this member's peer URLs to advertise to the rest of the cluster"),
          UtlFlag.of(
              "initial-cluster",
              STRING,
              "default=http://localhost:2380",
              "Initial cluster configuration for restore bootstrap"),
          UtlFlag.of(
              "initial-cluster-token",
              STRING,
              "etcd-cluster",
              "Initial cluster token for the etcd cluster during restore bootstrap"),
          UtlFlag.of(
              "initial-memory-map-size",
              UINT,
              "10737418240",
              "Initial memory map size of the database in bytes. It uses the default value if not"
                  + " defined or defined to 0"),
          UtlFlag.of(
              "mark-compacted",
              SWITCH,
              "false",
              "Mark the latest revision after restore as the point of scheduled compaction"
                  + " (required if --bump-revision > 0, disallowed otherwise)"),
          UtlFlag.of("name", STRING, "default", "Human-readable name for this member"),
          UtlFlag.of(
              "skip-hash-check",
              SWITCH,
              "false",
              "Ignore snapshot integrity hash value (required if copied from data directory)"),
          UtlFlag.of(
              "wal-dir", STRING, "", "Path to the WAL directory (use --data-dir if none given)"));

  /// The program itself, then its commands in the order of help texts.
  static final List<UtlCommand> ALL =
      List.of(
          UtlCommand.group("", ""),
          new UtlCommand(
              "completion",
              "[bash|zsh|fish|powershell]",
              "Generate completion script",
              List.of(),
              UtlCommands::complete),
          new UtlCommand(
              "defrag",
              "",
              "Defragments the storage of the etcd",
              List.of(
                  UtlFlag.required(
                      "data-dir", "Required. Defragments a data directory not in use by etcd.")),
              (arguments, _) -> defragment(Path.of(arguments.text("data-dir")))),
          new UtlCommand(
              "hashkv",
              "<filename>",
              "Prints the KV history hash of a given file",
              List.of(
                  UtlFlag.of(
                      "rev", INT, "0", "maximum revision to hash (default: latest revision)")),
              UtlCommands::hash),
          UtlCommand.group("help", "Help about any command"),
          new UtlCommand(
              "migrate",
              "",
              "Migrates schema of etcd data dir files to make them compatible with different etcd"
                  + " version",
              List.of(
                  UtlFlag.required("data-dir", "Path to the etcd data dir"),
                  UtlFlag.of(
                      "force",
                      SWITCH,
                      "false",
                      "Ignore migration failure and forcefully override storage version. Not"
                          + " recommended."),
                  UtlFlag.required(
                      "target-version",
                      "Target etcd version to migrate contents of data dir. Minimal value 3.5."
                          + " Format \"X.Y\" for example 3.6.")),
              (arguments, _) -> migrate(arguments)),
          UtlCommand.group("snapshot", "Manages etcd node snapshots"),
          new UtlCommand(
              "snapshot restore",
              "<filename> --data-dir {output dir} [options]",
              "Restores an etcd member snapshot to an etcd directory",
              RESTORE,
              (arguments, _) -> restore(arguments)),
          new UtlCommand(
              "snapshot status",
              "<filename>",
              "Gets backend snapshot status of a given file",
              List.of(),
              UtlCommands::status),
          new UtlCommand(
              "version",
              "",
              "Prints the version of etcdutl",
              List.of(),
              (_, out) -> {
                out.line("etcdutl version: " + Version.ETCD);
                out.line("API version: " + Version.ETCD.replaceFirst("\\.[0-9]+$", ""));
              }));

  /// Commands that etcdutl does not have.
  static final List<UtlCommand> OWN =
      List.of(
          new UtlCommand(
              "refetch",
              "--data-dir {dir}",
              "Makes a damaged member fetch all data from its cluster at its next start",
              List.of(
                  UtlFlag.required(
                      "data-dir",
                      "Path to the data directory of the member, which must be stopped"),
                  UtlFlag.of(
                      "wal-dir",
                      STRING,
                      "",
                      "Path to the WAL directory (use --data-dir if none given)")),
              UtlCommands::refetch));

  private UtlCommands() {}

  private static void refetch(UtlArguments arguments, UtlPrinter out) throws Exception {
    String walDir = arguments.text("wal-dir");
    boolean knowsVote =
        RefetchRequest.write(
            Path.of(arguments.text("data-dir")), walDir.isEmpty() ? null : Path.of(walDir));
    out.line(
        "The member will fetch all data from its cluster at its next start. "
            + (knowsVote
                ? "A majority of the voters must be running then."
                : "Its WAL does not record its vote, so all other voters must be running then."));
  }

  private static Path onlyFile(String command, UtlArguments arguments) throws UtlFailure {
    if (arguments.words().size() != 1) {
      throw new UtlFailure(UtlFailure.BAD_ARGUMENTS, command + " requires exactly one argument");
    }
    return Path.of(arguments.words().getFirst());
  }

  private static String onlyWord(UtlArguments arguments) throws UtlFailure {
    int words = arguments.words().size();
    if (words != 1) {
      throw UtlFailure.misread("accepts 1 arg(s), received " + words);
    }
    return arguments.words().getFirst();
  }

  private static void status(UtlArguments arguments, UtlPrinter out) throws Exception {
    Path file = onlyFile("snapshot status", arguments);
    try (StoreLock _ = lock(file, arguments)) {
      out.print(BackupStatus.of(file));
    }
  }

  private static void hash(UtlArguments arguments, UtlPrinter out) throws Exception {
    Path file = Path.of(onlyWord(arguments));
    try (StoreLock _ = lock(file, arguments)) {
      out.print(HistoryHash.of(file, arguments.number("rev")));
    }
  }

  private static StoreLock lock(Path file, UtlArguments arguments) throws OfflineException {
    return StoreLock.take(file, arguments.nanos("timeout"));
  }

  private static void complete(UtlArguments arguments, UtlPrinter out) throws UtlFailure {
    out.line(new UtlCompletion(ALL, GLOBAL).script(onlyWord(arguments)).stripTrailing());
  }

  private static void defragment(Path dataDir) throws UtlFailure {
    try {
      OfflineDefragmentation.run(dataDir);
    } catch (OfflineException | RuntimeException e) {
      throw new UtlFailure(
          UtlFailure.ERROR,
          "Failed to defragment etcd data[%s] (%s)".formatted(dataDir, e.getMessage()));
    }
  }

  private static void migrate(UtlArguments arguments) throws UtlFailure, OfflineException {
    String target = arguments.text("target-version");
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
    if (StoreSchema.isOwn(Path.of(arguments.text("data-dir")))
        && Version.ETCD.startsWith(target + ".")) {
      LoggerFactory.getLogger(UtlCommands.class)
          .atInfo()
          .addKeyValue("storage-version", target)
          .log("storage version up-to-date");
      return;
    }
    throw new UtlFailure(
        UtlFailure.ERROR,
        "a data directory of etcd-j has one schema for all versions and needs no migration;"
            + " to go on with etcd, take a backup (etcdctl snapshot save) and restore it with"
            + " etcdutl, and to come from etcd, restore its %s/member/snap/db here (etcdutl-j"
                .formatted(arguments.text("data-dir"))
            + " snapshot restore --skip-hash-check)");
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

  private static void restore(UtlArguments arguments) throws Exception {
    Path backup = onlyFile("snapshot restore", arguments);
    long bump = arguments.number("bump-revision");
    if (bump > 0 != arguments.is("mark-compacted")) {
      throw new UtlFailure(
          UtlFailure.BAD_ARGUMENTS, "--mark-compacted required if --revision-bump > 0");
    }
    ServerConfig member = member(arguments);
    try (StoreLock _ = lock(backup, arguments)) {
      new Restore(member, backup, bump)
          .onProgress(progress())
          .run(!arguments.is("skip-hash-check"));
    } catch (StartException e) {
      throw refused(e);
    }
  }

  /// On a terminal only. The next line of the log is written over it.
  private static Restore.Progress progress() {
    Console terminal = System.console();
    if (terminal == null || !terminal.isTerminal()) {
      return (_, _) -> {};
    }
    return (bytes, total) ->
        terminal.printf("restored %d of about %d MiB\r", bytes >> 20, total >> 20);
  }

  private static ServerConfig member(UtlArguments arguments) throws UtlFailure {
    String name = arguments.text("name");
    String dataDir = arguments.text("data-dir");
    String walDir = arguments.text("wal-dir");
    try {
      return ServerConfig.builder()
          .identity(
              identity ->
                  identity
                      .name(name)
                      .advertisePeerUrls(
                          Urls.parseList(arguments.text("initial-advertise-peer-urls"))))
          .cluster(
              cluster ->
                  cluster
                      .initialMembers(arguments.text("initial-cluster"))
                      .token(arguments.text("initial-cluster-token")))
          .storage(
              storage ->
                  storage
                      .dataDir(Path.of(dataDir.isEmpty() ? name + ".etcd" : dataDir))
                      .walDir(walDir.isEmpty() ? null : Path.of(walDir)))
          .build();
    } catch (ConfigException | IllegalArgumentException e) {
      throw refused(e);
    }
  }

  /// A member says first what it was about to do.
  private static UtlFailure refused(Exception why) {
    return new UtlFailure(
        UtlFailure.ERROR,
        String.valueOf(why.getMessage()).replaceFirst("^error setting up initial cluster: ", ""));
  }
}
