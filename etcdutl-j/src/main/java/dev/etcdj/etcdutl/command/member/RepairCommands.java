package dev.etcdj.etcdutl.command.member;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.ExpireLeasesFlag;
import dev.etcdj.etcdutl.command.NewMemberFlags;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.etcdutl.offline.MemberRequests;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.SurvivorData;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.RefetchRequest;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Path;

/// The commands that bring a member back after damage, a lost quorum or a fence.
public final class RepairCommands {
  public static final OfflineCommand REFETCH =
      OfflineCommand.of(
              "refetch",
              "--data-dir {dir} [flags]",
              "Makes a damaged member fetch all data from its cluster at its next start",
              RepairCommands::refetch)
          .with(
              Flag.text(
                  "data-dir",
                  "",
                  "Path to the data directory of the member, which must be stopped"),
              NewMemberFlags.WAL_DIR)
          .requiring("data-dir");

  public static final OfflineCommand RECOVER_QUORUM =
      OfflineCommand.of(
              "recover-quorum",
              "--data-dir {dir} [flags]",
              "Makes a member without a quorum the only voter",
              RepairCommands::recoverQuorum)
          .with(
              Flag.bool(
                  "dry-run",
                  "Only print the committed index and the revision of a stopped member, to compare it with others"),
              Flag.text("wal-dir", "", "Path to the member's WAL directory, for --dry-run"),
              Flag.text(
                  "data-dir",
                  "",
                  "Path to the data directory of the one surviving member that is to continue"),
              Flag.bool(
                  "force",
                  "Recover a stopped member, or one that advises otherwise; on two members this gives two clusters"))
          .with(ExpireLeasesFlag.FLAG)
          .requiring("data-dir");

  public static final OfflineCommand SET_ASIDE =
      OfflineCommand.of(
              "set-aside",
              "--data-dir {dir} [flags]",
              "Renames the data of a member, which then starts as an empty one",
              RepairCommands::setAside)
          .with(
              Flag.text(
                  "data-dir", "", "Path to the data directory of the member, which may be running"),
              Flag.bool("force", "Do it although the running member advises otherwise"))
          .requiring("data-dir");

  public static final OfflineCommand UNFENCE =
      OfflineCommand.of(
              "unfence",
              "--data-dir {dir} [flags]",
              "Lets a member start again that has learned that it was replaced or removed",
              RepairCommands::unfence)
          .with(Flag.text("data-dir", "", "Path to the data directory of the member"))
          .requiring("data-dir");

  private RepairCommands() {}

  private static void refetch(Arguments line, CommandContext context) throws StartException {
    boolean knowsVote = RefetchRequest.write(line.path("data-dir"), line.pathOrNull("wal-dir"));
    context.out.print(
        "The member will fetch all data from its cluster at its next start. "
            + (knowsVote
                ? "A majority of the voters must be running then.\n"
                : "Its WAL does not record its vote, so all other voters must be running then.\n"));
  }

  private static void recoverQuorum(Arguments line, CommandContext context)
      throws IOException, OfflineException, StartException {
    DataDir dir = CommandContext.dataDir(line);
    context.out.print(
        line.is("dry-run")
            ? describe(SurvivorData.read(dir))
            : new MemberRequests(dir.root()).recoverQuorum(line.is("force")) + "\n");
  }

  private static String describe(SurvivorData data) {
    String text =
        "Committed index: " + data.committedIndex() + "\nRevision: " + data.revision() + "\n";
    long unapplied = data.committedIndex() - data.appliedIndex();
    return unapplied == 0
        ? text
        : text
            + "The store has not applied the last %s of these entries, so the recovery may reach a higher revision.\n"
                .formatted(unapplied);
  }

  private static void setAside(Arguments line, CommandContext context)
      throws IOException, OfflineException, StartException {
    context.out.print(new MemberRequests(line.path("data-dir")).setAside(line.is("force")) + "\n");
  }

  /// Lifts the mark of a member that was replaced or removed. It takes no lock: a marked member
  /// writes nothing more, and a service manager may start it again and again.
  private static void unfence(Arguments line, CommandContext context) throws IOException {
    Path dataDir = line.path("data-dir");
    DataDir dir = new DataDir(dataDir);
    RealFileStore files = new RealFileStore();
    Fence.Kind lifted = Fence.lift(files, dir);
    if (lifted == Fence.Kind.LIFTED && !files.exists(dir.snap())) {
      throw new Failure(Failure.ERROR, "data-dir \"%s\" holds no member".formatted(dataDir));
    }
    context.out.print(
        switch (lifted) {
          case REPLACED ->
              "The fence is lifted. Stop the cluster that has taken over before you start this member, or both take writes.\n";
          case REMOVED ->
              "The fence is lifted. The member exits again if a peer or its own log says that it was removed.\n";
          case LIFTED -> "The member is not fenced.\n";
        });
  }
}
