package dev.etcdj.etcdutl;

import dev.etcdj.etcdutl.offline.MemberRequests;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Makes a member empty by renaming its data.
@Command(
    name = "set-aside",
    customSynopsis = "--data-dir {dir} [flags]",
    description = "Renames the data of a member, which then starts as an empty one")
final class UtlSetAside implements UtlCommand {
  @Option(
      names = "--data-dir",
      required = true,
      paramLabel = "string",
      description = "Path to the data directory of the member, which may be running")
  Path dataDir = UtlCommands.NO_PATH;

  @Option(names = "--force", description = "Do it although the running member advises otherwise")
  boolean force;

  @Override
  public void run(UtlRoot root) throws IOException, OfflineException, StartException {
    root.out.print(new MemberRequests(dataDir).setAside(force) + "\n");
  }
}
