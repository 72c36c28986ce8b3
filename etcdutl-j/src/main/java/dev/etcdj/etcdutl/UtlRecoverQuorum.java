package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.offline.MemberRequests;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.SurvivorData;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.nio.file.Path;

/// Makes a member continue alone, and prints the outcome.
final class UtlRecoverQuorum implements UtlCommand {
  static final UtlSpec SPEC =
      UtlSpec.of(
              "recover-quorum",
              "--data-dir {dir} [flags]",
              "Makes a member without a quorum the only voter",
              UtlRecoverQuorum::new)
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

  private final DataDir dir;
  private final boolean dryRun;
  private final boolean force;
  private final boolean expiresLeases;

  UtlRecoverQuorum(Arguments line) {
    Path dataDir = line.path("data-dir");
    dir =
        line.text("wal-dir").isEmpty()
            ? new DataDir(dataDir)
            : new DataDir(dataDir, line.path("wal-dir"));
    dryRun = line.is("dry-run");
    force = line.is("force");
    expiresLeases = ExpireLeasesFlag.isSet(line);
  }

  @Override
  public void run(UtlRoot root) throws IOException, OfflineException, StartException {
    root.out.print(
        dryRun
            ? describe(SurvivorData.read(dir))
            : new MemberRequests(dir.root()).recoverQuorum(force, expiresLeases) + "\n");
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
}
