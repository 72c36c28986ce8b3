package dev.etcdj.etcdutl.command.undo;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.etcdutl.command.backup.BackupLocation;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.ScratchFolder;
import dev.etcdj.etcdutl.undo.KeyChange.Kind;
import dev.etcdj.etcdutl.undo.KeyHistories;
import dev.etcdj.etcdutl.undo.LiveCluster;
import dev.etcdj.etcdutl.undo.PlanWriter;
import dev.etcdj.etcdutl.undo.UndoListener.Outcome;
import dev.etcdj.etcdutl.undo.UndoPlanner;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.text.ShellWords;
import dev.etcdj.server.config.ConfigException;
import java.io.Console;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// `undo`: makes a plan, shows it, and writes it when the operator agrees.
public final class UndoCommand {
  public static final OfflineCommand COMMAND =
      OfflineCommand.of(
              "undo",
              "(({prefix} | --namespace {name}) [--time {time} | --revision {n}] | --resume {plan} | --revert {plan}) [flags]",
              "Puts keys of a running cluster back to an earlier state, or lists their changes",
              (line, context) -> new UndoCommand(line, context).run(context))
          .with(UndoConnection.FLAGS)
          .with(UndoSource.FLAGS)
          .with(BackupLocation.ACCESS_FLAGS)
          .with(UndoKeys.FLAGS)
          .with(
              Flag.bool("overwrite", "Also put back the keys that have changed since"),
              Flag.bool("delete", "Also delete the keys that were created since"),
              Flag.bool(
                  "leased", "Also write the keys that have or had a lease, which may be locks"),
              Flag.bool("list-all", "List every key, not only 20 of each kind"),
              Flag.bool("yes", "Write without asking"),
              Flag.text("resume", "", "Write the rest of this plan of an earlier run"),
              Flag.text("revert", "", "Take back the writes of this plan of an earlier run"),
              Flag.text(
                  "scratch-dir",
                  "",
                  "Where the plan is kept and a backup is unpacked (default: the temporary directory)"));

  private final UndoKeys keys;
  private final UndoConnection connection;
  private final UndoSource source;
  private final boolean overwrites;
  private final boolean deletes;
  private final boolean changesLeases;
  private final boolean listsAll;
  private final boolean isConfirmed;
  private final @Nullable Path resumed;
  private final @Nullable Path reverted;
  private final Path scratchDir;

  private UndoCommand(Arguments line, CommandContext context) {
    keys = new UndoKeys(line);
    connection = new UndoConnection(line, context.console());
    source = new UndoSource(line);
    overwrites = line.is("overwrite");
    deletes = line.is("delete");
    changesLeases = line.is("leased");
    listsAll = line.is("list-all");
    isConfirmed = line.is("yes");
    resumed = line.has("resume") ? line.path("resume") : null;
    reverted = line.has("revert") ? line.path("revert") : null;
    scratchDir =
        line.has("scratch-dir")
            ? line.path("scratch-dir")
            : Path.of(System.getProperty("java.io.tmpdir"));
  }

  private void run(CommandContext context) throws Exception {
    if (!context.format.equals("simple")) {
      throw context.unsupportedFormat();
    }
    source.resolve(InstantSource.system().instant());
    boolean hasPlan = resumed != null || reverted != null;
    keys.check(hasPlan);
    if (hasPlan) {
      Failure.require(
          resumed == null || reverted == null, "give either --resume or --revert, not both");
      Failure.require(
          !keys.hasPrefix()
              && source.backupUrl == null
              && !source.isGiven()
              && !overwrites
              && !deletes,
          "a plan has its own keys and values: give no prefix, state, --overwrite or --delete");
    } else {
      Failure.require(
          !source.takesLastValues || !deletes, "give either --last-values or --delete, not both");
      Failure.require(
          source.isGiven() || !(isConfirmed || overwrites || deletes),
          "give --time or --revision, or only the prefix to list its changes");
    }
    try (LiveCluster cluster = new LiveCluster(connection.config())) {
      // A snapshot without a revision gets both: it may be from before or after the mistake.
      if (!hasPlan && !source.hasPoint() && !isConfirmed) {
        source.list(context, cluster, keys, scratchDir);
      }
      if (hasPlan || source.isGiven()) {
        undo(context, cluster);
      }
    } catch (UncheckedIOException e) {
      throw Objects.requireNonNull(e.getCause());
    }
  }

  private void undo(CommandContext context, LiveCluster cluster)
      throws IOException, ConfigException, OfflineException, InterruptedException {
    try (ScratchFolder scratch = ScratchFolder.ofUndo(scratchDir)) {
      Path plan = scratch.path().resolve("plan");
      UndoReport preview = new UndoReport(context, keys, listsAll, 0);
      UndoPlanner planner = new UndoPlanner(cluster, plan, keys::contains, preview);
      try {
        if (resumed != null) {
          planner.resume(resumed);
        } else if (reverted != null) {
          planner.revert(reverted);
        } else {
          try (KeyHistories histories =
              new KeyHistories(
                  keys.prefix(), keys::contains, keys.namespaceKey(), scratch.path())) {
            source.read(context, cluster, histories, scratch.path(), preview);
            planner.undo(histories, kinds(), changesLeases);
          }
        }
      } catch (IOException | UncheckedIOException | StorageException e) {
        if (String.valueOf(e.getMessage()).contains("No space left on device")) {
          throw new IOException(scratchDir + " is full: name a larger one with --scratch-dir", e);
        }
        throw e;
      }
      preview.printTotals();
      long planned = preview.count(Outcome.ACCEPTED);
      if (planned == 0) {
        context.out.print("There is nothing to write.\n");
        if (source.isGiven()
            && preview.count(Outcome.NOT_ASKED) == 0
            && preview.count(Outcome.LEASED) == 0
            && preview.count(Outcome.LEASE_ENDED) == 0) {
          context.out.print(
              preview.hasMatch()
                  ? "If keys are still missing, choose an earlier state.\n"
                  : "No key matches, in that state or now. Check the spelling and --endpoints, or choose an earlier state.\n");
        }
      } else {
        confirm(context, planned);
        // A resumed plan also covers what the earlier runs have written.
        if (resumed != null && !keys.isFiltered()) {
          write(context, cluster, plan, planned, resumed);
        } else {
          Path kept = scratch.keep(plan);
          write(context, cluster, kept, planned, kept);
        }
      }
      if (preview.count(Outcome.UNKNOWN) > 0) {
        throw new Failure(
            Failure.ERROR,
            "the history is compacted, so it does not tell whether a client has deleted the keys with an unknown outcome; to write them anyway, delete %s.progress and resume again"
                .formatted(resumed));
      }
    }
  }

  private Set<Kind> kinds() {
    Set<Kind> kinds = EnumSet.of(Kind.CREATE);
    if (overwrites) {
      kinds.add(Kind.CHANGE);
    }
    if (deletes) {
      kinds.add(Kind.DELETE);
    }
    return kinds;
  }

  private void confirm(CommandContext context, long planned) {
    if (isConfirmed) {
      return;
    }
    context.out.flush();
    Console terminal = System.console();
    if (terminal == null || !terminal.isTerminal()) {
      throw new Failure(
          Failure.ERROR,
          "nothing was written: add --yes to confirm"
              + (source.time == null ? "" : ", with the --revision above in place of --time"));
    }
    String answer = terminal.readLine("Write %s? [y/N] ", UndoReport.keys(planned));
    if (answer == null || !answer.strip().matches("(?i)y|yes")) {
      throw new Failure(Failure.ERROR, "nothing was written");
    }
  }

  /// @param kept the plan that the printed commands name
  private void write(
      CommandContext context, LiveCluster cluster, Path plan, long planned, Path kept)
      throws IOException {
    // The commands come first, because a signal may end the run at any time.
    String arguments = ShellWords.quote(kept.toString()) + connection.asArguments();
    context.out.print(
        "To continue after an interruption: etcdutl-j undo --resume " + arguments + "\n");
    context.out.print("To take this back: etcdutl-j undo --revert " + arguments + "\n");
    context.out.print(
        "That file holds the keys' values. Delete it, its .progress and its .written when you are done.\n");
    context.out.flush();
    UndoReport result = new UndoReport(context, keys, listsAll, planned);
    try {
      new PlanWriter(cluster, result).write(plan, kept, resumed == null ? kept : resumed);
    } catch (EtcdException e) {
      throw new Failure(
          Failure.ERROR,
          e.text() + "; when that is solved, run: etcdutl-j undo --resume " + arguments);
    } finally {
      result.printTotals();
    }
    long missing = planned - result.count(Outcome.ACCEPTED);
    if (missing > 0) {
      throw new Failure(
          Failure.ERROR,
          "the plan was written except for "
              + UndoReport.keys(missing)
              + (result.count(Outcome.UNKNOWN) == 0
                  ? ""
                  : "; to finish it, run: etcdutl-j undo --resume " + arguments));
    }
  }
}
