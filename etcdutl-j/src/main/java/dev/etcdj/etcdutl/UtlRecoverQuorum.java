package dev.etcdj.etcdutl;

import dev.etcdj.server.durable.AutoJoinFiles;
import dev.etcdj.server.durable.StartException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Leaves a request in the data directory of a member that runs with `--auto-join`.
@Command(
    name = "recover-quorum",
    customSynopsis = "--data-dir {dir} [flags]",
    description = "Makes a running --auto-join member without a quorum the only voter")
final class UtlRecoverQuorum implements UtlCommand {
  @Option(
      names = "--data-dir",
      required = true,
      paramLabel = "string",
      description = "Path to the data directory of the one surviving member that is to continue")
  Path dataDir = UtlCommands.NO_PATH;

  @Override
  public void run(UtlRoot root) throws StartException {
    new AutoJoinFiles(dataDir).requestRecovery();
    root.out.print(
        "If the member runs with --auto-join and has no leader, it now continues as the only voter,"
            + " and the others join it again. Its log tells the outcome.\n");
  }
}
