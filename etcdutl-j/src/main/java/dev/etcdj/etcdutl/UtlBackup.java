package dev.etcdj.etcdutl;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupProgress;
import dev.etcdj.server.backup.archive.BackupVerification;
import dev.etcdj.server.config.ByteSizes;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `backup`: the commands that read a continuous backup.
@Command(
    name = "backup",
    description = "Lists, verifies and restores a continuous backup",
    subcommands = {UtlBackup.ListRanges.class, UtlBackupRestore.class, UtlBackup.Verify.class})
final class UtlBackup {
  /// The flags that say where a backup is. They are the server's.
  static final class Location {
    @Parameters List<String> words = new ArrayList<>();

    @Option(
        names = "--backup-url",
        required = true,
        paramLabel = "string",
        description = "Required. Location of the backup: s3://bucket/prefix or file:///dir")
    String url = "";

    @Option(
        names = "--backup-s3-endpoint",
        paramLabel = "string",
        description = "URL of the S3 server, if it is not AWS")
    String endpoint = "";

    @Option(
        names = "--backup-s3-region",
        paramLabel = "string",
        description = "Region of the bucket (default: as the AWS environment says)")
    String region = "";

    @Option(
        names = "--backup-encryption-key-file",
        paramLabel = "string",
        description = "File with the keys of an encrypted backup")
    Path keyFile = UtlCommands.NO_PATH;

    Backup open() throws UtlFailure, ConfigException, IOException {
      if (!words.isEmpty()) {
        throw new UtlFailure(
            UtlFailure.BAD_ARGUMENTS, "unexpected argument \"" + words.getFirst() + "\"");
      }
      return Backup.open(
          ServerConfig.builder()
              .backup(backup -> backup.url(url).s3Endpoint(endpoint).s3Region(region))
              .backup(backup -> backup.keyFile(UtlCommands.orNull(keyFile)))
              .build()
              .backup());
    }

    UtlFailure empty() {
      return new UtlFailure(
          UtlFailure.ERROR, url + " holds no snapshot, so nothing can be restored");
    }
  }

  @Command(
      name = "list",
      customSynopsis = "--backup-url {url} [flags]",
      description = "Lists the snapshots of a backup, and how far the log leads from each")
  static final class ListRanges implements UtlCommand {
    @Mixin Location location = new Location();

    @Override
    public void run(UtlRoot root) throws UtlFailure, ConfigException, IOException {
      boolean json = isJson(root);
      try (Backup backup = location.open()) {
        List<String> problems = new ArrayList<>();
        List<Backup.Range> ranges = backup.ranges(damage -> problems.add(damage.getMessage()));
        report(root, json, location, ranges, problems);
      }
    }
  }

  @Command(
      name = "verify",
      customSynopsis = "--backup-url {url} [flags]",
      description = "Reads every object of a backup, and names those that are missing or damaged")
  static final class Verify implements UtlCommand {
    @Mixin Location location = new Location();

    @Override
    public void run(UtlRoot root) throws UtlFailure, ConfigException, IOException {
      boolean json = isJson(root);
      try (Backup backup = location.open()) {
        BackupVerification found = BackupVerification.of(backup, progress(root));
        report(root, json, location, found.ranges(), found.problems());
      }
    }
  }

  static boolean isJson(UtlRoot root) throws UtlFailure {
    if (!List.of("simple", "table", "json").contains(root.format)) {
      throw new UtlFailure(UtlFailure.BAD_FEATURE, root.format + " not supported as output format");
    }
    return root.format.equals("json");
  }

  private static void report(
      UtlRoot root,
      boolean json,
      Location location,
      List<Backup.Range> ranges,
      List<String> problems)
      throws UtlFailure {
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
    if (!problems.isEmpty()) {
      throw new UtlFailure(
          UtlFailure.ERROR,
          String.join("\nError: ", problems)
              + (ranges.isEmpty()
                  ? "\nNo point can be reached."
                  : "\nThe last point that can be reached is " + ranges.getLast().end() + "."));
    }
    if (ranges.isEmpty()) {
      throw location.empty();
    }
  }

  static String json(BackupPoint point) {
    return "{\"timeline\":%s,\"revision\":%s,\"time\":\"%s\"}"
        .formatted(point.timeline(), point.revision(), Instant.ofEpochMilli(point.timeMillis()));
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
