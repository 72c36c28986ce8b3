package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.offline.MemberRequests;
import dev.etcdj.etcdutl.offline.OfflineException;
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
              Flag.text(
                  "data-dir",
                  "",
                  "Path to the data directory of the one surviving member that is to continue"),
              Flag.bool(
                  "force",
                  "Recover a stopped member, or one that advises otherwise; on two members this gives two clusters"))
          .with(ExpireLeasesFlag.FLAG)
          .requiring("data-dir");

  private final Path dataDir;
  private final boolean force;
  private final boolean expiresLeases;

  UtlRecoverQuorum(Arguments line) {
    dataDir = line.path("data-dir");
    force = line.is("force");
    expiresLeases = ExpireLeasesFlag.isSet(line);
  }

  @Override
  public void run(UtlRoot root) throws IOException, OfflineException, StartException {
    root.out.print(new MemberRequests(dataDir).recoverQuorum(force, expiresLeases) + "\n");
  }
}
