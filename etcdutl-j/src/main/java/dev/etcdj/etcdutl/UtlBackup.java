package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.mvcc.backend.ZstdLibrary;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupProgress;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.BackupVerification;
import dev.etcdj.server.backup.archive.DamagedObjectException;
import dev.etcdj.server.backup.archive.RestorePlan.Restored;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.config.ByteSizes;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// `backup`: the commands that read a continuous backup.
final class UtlBackup {
  /// The flags that say where a backup is. They are the server's.
  static final class Location {
    static final List<Flag> FLAGS =
        List.of(
            Flag.text(
                "backup-url",
                "",
                "Required. Location of the backup: s3://bucket/prefix, gs://bucket/prefix or a directory"),
            Flag.text("backup-s3-endpoint", "", "URL of the S3 server, if it is not AWS"),
            Flag.text(
                "backup-s3-region",
                "",
                "Region of the bucket (default: as the AWS environment says)"),
            Flag.text(
                "backup-encryption-key-file", "", "File with the keys of an encrypted backup"));

    final List<String> words;
    final String url;
    final String endpoint;
    final String region;
    final Path keyFile;

    /// @param words arguments that the command does not expect
    Location(Arguments line, List<String> words) {
      this.words = words;
      url = line.text("backup-url");
      endpoint = line.text("backup-s3-endpoint");
      region = line.text("backup-s3-region");
      keyFile = line.path("backup-encryption-key-file");
    }

    Backup open() throws ConfigException, IOException {
      if (!words.isEmpty()) {
        throw new Failure(Failure.BAD_ARGS, "unexpected argument \"" + words.getFirst() + "\"");
      }
      ZstdLibrary.load(Path.of("").toAbsolutePath());
      return Backup.openRetrying(
          ServerConfig.builder()
              .backup(backup -> backup.url(url).s3Endpoint(endpoint).s3Region(region))
              .backup(backup -> backup.keyFile(UtlCommands.orNull(keyFile)))
              .build()
              .backup(),
          notice -> System.err.print(notice + "\n"));
    }

    /// Returns the newest state that a snapshot leads to.
    RestoreTarget newest(Backup backup) throws IOException {
      try {
        return RestoreTarget.at(backup.newest().orElseThrow(this::empty));
      } catch (DamagedObjectException e) {
        throw new Failure(
            Failure.ERROR,
            "cannot restore the newest state: "
                + e.getMessage()
                + backup
                    .lastReachable()
                    .map(point -> "; the last point that can be reached is " + point)
                    .orElse(""));
      }
    }

    Failure empty() {
      return new Failure(Failure.ERROR, url + " holds no snapshot, so nothing can be restored");
    }
  }

  static final class ListRanges implements UtlCommand {
    static final UtlSpec SPEC =
        UtlSpec.of(
                "backup list",
                "--backup-url {url} [flags]",
                "Lists the snapshots of a backup, and how far the log leads from each",
                ListRanges::new)
            .with(Location.FLAGS)
            .requiring("backup-url");

    private final Location location;

    ListRanges(Arguments line) {
      location = new Location(line, line.positional());
    }

    @Override
    public void run(UtlRoot root) throws ConfigException, IOException {
      boolean json = isJson(root);
      try (Backup backup = location.open()) {
        List<String> problems = new ArrayList<>();
        List<Backup.Range> ranges = backup.ranges(damage -> problems.add(damage.getMessage()));
        print(root, json, ranges);
        requireNone(location, ranges, problems, false);
      }
    }
  }

  static final class Verify implements UtlCommand {
    static final UtlSpec SPEC =
        UtlSpec.of(
                "backup verify",
                "--backup-url {url} [flags]",
                "Reads every object of a backup, and names gaps and damaged objects",
                Verify::new)
            .with(Location.FLAGS)
            .with(
                Flag.bool(
                    "restore",
                    "Also restore the newest state to scratch space, and compare its hash with the cluster's"),
                Flag.text(
                    "scratch-dir",
                    "",
                    "Where --restore works; it needs twice the snapshot's size (default: the temporary directory)"))
            .requiring("backup-url");

    private final Location location;
    private final boolean restores;
    private final Path scratch;

    Verify(Arguments line) {
      location = new Location(line, line.positional());
      restores = line.is("restore");
      scratch = line.path("scratch-dir");
    }

    @Override
    public void run(UtlRoot root) throws ConfigException, IOException {
      boolean json = isJson(root);
      if (!restores && !scratch.equals(UtlCommands.NO_PATH)) {
        throw new Failure(Failure.BAD_ARGS, "--scratch-dir needs --restore");
      }
      try (Backup backup = location.open()) {
        BackupVerification found = BackupVerification.of(backup, progress(root));
        print(root, json, found.ranges());
        if (restores && found.isNewestRestorable()) {
          restore(root, json, backup);
        }
        requireNone(location, found.ranges(), found.problems(), found.isNewestRestorable());
      }
    }

    private void restore(UtlRoot root, boolean json, Backup backup) throws IOException {
      Path folder =
          scratch.equals(UtlCommands.NO_PATH)
              ? Path.of(System.getProperty("java.io.tmpdir"))
              : scratch;
      BackupRestore.Trial trial =
          new BackupRestore(backup, location.newest(backup))
              .onProgress(progress(root))
              .trial(folder);
      StateHash compared = trial.compared();
      if (json) {
        root.out.print(
            "{%s,\"hash\":%s,\"compactRevision\":%s,\"comparedRevision\":%s}\n"
                .formatted(
                    jsonFields(trial.restored()),
                    trial.hash().hash(),
                    trial.hash().compactRevision(),
                    compared == null ? null : compared.revision()));
        return;
      }
      root.out.print(describe(trial.restored()));
      root.out.print(
          "Its hash is %s, with compact revision %s.\n"
              .formatted(trial.hash().hash(), trial.hash().compactRevision()));
      root.out.print(
          compared == null
              ? "The backup has no hash to compare; use `etcdctl-j endpoint hashkv --rev`.\n"
              : "At revision %s the restore has the same hash as the cluster had.\n"
                  .formatted(compared.revision()));
    }
  }

  static boolean isJson(UtlRoot root) {
    if (!List.of("simple", "table", "json").contains(root.format)) {
      throw new Failure(Failure.BAD_FEATURE, root.format + " not supported as output format");
    }
    return root.format.equals("json");
  }

  private static void print(UtlRoot root, boolean json, List<Backup.Range> ranges) {
    String row = "%-8s  %-13s  %-24s  %-11s  %-24s  %s\n";
    if (!json && !ranges.isEmpty()) {
      root.out.printf(
          row, "TIMELINE", "FROM REVISION", "FROM TIME", "TO REVISION", "TO TIME", "SNAPSHOT SIZE");
    }
    for (Backup.Range range : ranges) {
      BackupPoint from = range.snapshot().point();
      long bytes = range.snapshot().contents().bytes();
      if (json) {
        root.out.print(
            "{\"from\":"
                + json(from)
                + ",\"to\":"
                + json(range.end())
                + ",\"snapshotSize\":"
                + bytes
                + "}\n");
      } else {
        root.out.printf(
            row,
            from.timeline(),
            from.revision(),
            Instant.ofEpochMilli(from.timeMillis()),
            range.end().revision(),
            Instant.ofEpochMilli(range.end().timeMillis()),
            ByteSizes.format(bytes));
      }
    }
  }

  private static void requireNone(
      Location location,
      List<Backup.Range> ranges,
      List<String> problems,
      boolean isNewestRestorable) {
    if (!problems.isEmpty()) {
      throw new Failure(
          Failure.ERROR,
          String.join("\nError: ", problems)
              + (ranges.isEmpty()
                  ? "\nNo point can be reached."
                  : isNewestRestorable
                      ? "\nOnly older states are affected: "
                          + ranges.getLast().end()
                          + " can be restored."
                      : "\nThe last point that can be reached is " + ranges.getLast().end() + "."));
    }
    if (ranges.isEmpty()) {
      throw location.empty();
    }
  }

  private static String json(BackupPoint point) {
    return "{" + jsonFields(point) + "}";
  }

  private static String jsonFields(BackupPoint point) {
    return "\"timeline\":%s,\"revision\":%s,\"time\":\"%s\""
        .formatted(point.timeline(), point.revision(), Instant.ofEpochMilli(point.timeMillis()));
  }

  static String jsonFields(Restored restored) {
    BackupPoint beyond = restored.beyond();
    return "%s,\"ageSeconds\":%s,\"beyond\":%s"
        .formatted(
            jsonFields(restored.point()),
            age(restored).toSeconds(),
            beyond == null ? null : json(beyond));
  }

  /// Says what was restored, how old it is, and what the backup has beyond it.
  static String describe(Restored restored) {
    Duration age = age(restored);
    String span = age.abs().toString().substring(2).toLowerCase(Locale.ROOT);
    BackupPoint beyond = restored.beyond();
    return "Restored %s\nThat state is %s. %s\n"
        .formatted(
            restored.point(),
            age.isNegative() ? span + " ahead of this machine's clock" : span + " old",
            beyond == null
                ? "The backup has nothing beyond it."
                : "Beyond it, the backup's log goes on to " + beyond + ".");
  }

  private static Duration age(Restored restored) {
    return restored.age(InstantSource.system().millis());
  }

  static BackupProgress progress(UtlRoot root) {
    return new ProgressLines(root.err, System::nanoTime);
  }

  /// Prints a line when a step begins, and every two seconds.
  private static final class ProgressLines implements BackupProgress {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final PrintStream err;
    private final LongSupplier nanoClock;
    private @Nullable Step last;
    private long printedNanos;

    ProgressLines(PrintStream err, LongSupplier nanoClock) {
      this.err = err;
      this.nanoClock = nanoClock;
    }

    @Override
    public void at(Step step, long done, long total) {
      if (step == last && nanoClock.getAsLong() - printedNanos < INTERVAL_NANOS) {
        return;
      }
      last = step;
      printedNanos = nanoClock.getAsLong();
      String sizes = ByteSizes.format(done) + " of ";
      err.print(
          switch (step) {
            case DOWNLOAD -> "downloading a snapshot: " + sizes + ByteSizes.format(total) + "\n";
            case LOAD ->
                "loading the snapshot: " + sizes + "about " + ByteSizes.format(total) + "\n";
            case REPLAY ->
                "reading the log: revision " + done + (total > 0 ? " of " + total : "") + "\n";
          });
    }
  }
}
