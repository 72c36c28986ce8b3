package dev.etcdj.etcdutl;

import dev.etcdj.etcdutl.offline.MemberRequests;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Makes a member continue alone, and prints the outcome.
@Command(
    name = "recover-quorum",
    customSynopsis = "--data-dir {dir} [flags]",
    description = "Makes a member without a quorum the only voter")
final class UtlRecoverQuorum implements UtlCommand {
  @Option(
      names = "--data-dir",
      required = true,
      paramLabel = "string",
      description = "Path to the data directory of the one surviving member that is to continue")
  Path dataDir = UtlCommands.NO_PATH;

  @Option(
      names = "--force",
      description =
          "Recover a stopped member, or one that advises otherwise; on two members this gives two clusters")
  boolean force;

  @Override
  public void run(UtlRoot root) throws IOException, OfflineException, StartException {
    root.out.print(new MemberRequests(dataDir).recoverQuorum(force) + "\n");
  }
}
