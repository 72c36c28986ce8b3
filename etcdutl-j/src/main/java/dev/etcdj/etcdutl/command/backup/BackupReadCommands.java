package dev.etcdj.etcdutl.command.backup;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.BackupVerification;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.config.ConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// The commands that read a continuous backup and restore no member.
public final class BackupReadCommands {
  public static final OfflineCommand LIST =
      OfflineCommand.of(
              "backup list",
              "--backup-url {url} [flags]",
              "Lists the snapshots of a backup, and how far the log leads from each",
              BackupReadCommands::list)
          .with(BackupLocation.FLAGS)
          .requiring("backup-url");

  public static final OfflineCommand VERIFY =
      OfflineCommand.of(
              "backup verify",
              "--backup-url {url} [flags]",
              "Reads every object of a backup, and names gaps and damaged objects",
              BackupReadCommands::verify)
          .with(BackupLocation.FLAGS)
          .with(
              Flag.bool(
                  "restore",
                  "Also restore the newest state to scratch space, and compare its hash with the cluster's"),
              Flag.text(
                  "scratch-dir",
                  "",
                  "Where --restore works; it needs twice the snapshot's size (default: the temporary directory)"))
          .requiring("backup-url");

  private BackupReadCommands() {}

  private static void list(Arguments line, CommandContext context)
      throws ConfigException, IOException {
    boolean json = context.isJson();
    BackupLocation location = BackupLocation.withoutArguments(line);
    try (Backup backup = location.open()) {
      List<String> problems = new ArrayList<>();
      List<Backup.Range> ranges = backup.ranges(damage -> problems.add(damage.getMessage()));
      print(context, json, ranges);
      requireNone(location, ranges, problems, false);
    }
  }

  private static void verify(Arguments line, CommandContext context)
      throws ConfigException, IOException {
    boolean json = context.isJson();
    Path scratch = line.pathOrNull("scratch-dir");
    Failure.require(line.is("restore") || scratch == null, "--scratch-dir needs --restore");
    BackupLocation location = BackupLocation.withoutArguments(line);
    try (Backup backup = location.open()) {
      BackupVerification found = BackupVerification.of(backup, new ProgressLines(context.err));
      print(context, json, found.ranges());
      if (line.is("restore") && found.isNewestRestorable()) {
        BackupRestore.Trial trial =
            new BackupRestore(backup, location.newest(backup))
                .onProgress(new ProgressLines(context.err))
                .trial(scratch == null ? Path.of(System.getProperty("java.io.tmpdir")) : scratch);
        print(context, json, trial);
      }
      requireNone(location, found.ranges(), found.problems(), found.isNewestRestorable());
    }
  }

  private static void print(CommandContext context, boolean json, BackupRestore.Trial trial) {
    StateHash compared = trial.compared();
    if (json) {
      JsonObject result = RestoreOutput.json(trial.restored());
      result.addProperty("hash", trial.hash().hash());
      result.addProperty("compactRevision", trial.hash().compactRevision());
      result.addProperty("comparedRevision", compared == null ? null : compared.revision());
      context.out.print(result + "\n");
      return;
    }
    context.out.print(RestoreOutput.describe(trial.restored()));
    context.out.print(
        "Its hash is %s, with compact revision %s.\n"
            .formatted(trial.hash().hash(), trial.hash().compactRevision()));
    context.out.print(
        compared == null
            ? "The backup has no hash to compare; use `etcdctl-j endpoint hashkv --rev`.\n"
            : "At revision %s the restore has the same hash as the cluster had.\n"
                .formatted(compared.revision()));
  }

  private static void print(CommandContext context, boolean json, List<Backup.Range> ranges) {
    String layout = "%-8s  %-13s  %-24s  %-11s  %-24s  %s\n";
    if (!json && !ranges.isEmpty()) {
      context.out.printf(
          layout,
          "TIMELINE",
          "FROM REVISION",
          "FROM TIME",
          "TO REVISION",
          "TO TIME",
          "SNAPSHOT SIZE");
    }
    for (Backup.Range range : ranges) {
      BackupPoint from = range.snapshot().point();
      long bytes = range.snapshot().contents().bytes();
      if (json) {
        JsonObject row = new JsonObject();
        row.add("from", RestoreOutput.json(from));
        row.add("to", RestoreOutput.json(range.end()));
        row.addProperty("snapshotSize", bytes);
        context.out.print(row + "\n");
      } else {
        context.out.printf(
            layout,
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
      BackupLocation location,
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
}
