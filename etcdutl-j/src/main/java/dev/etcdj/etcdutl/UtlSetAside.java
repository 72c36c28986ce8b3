package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.offline.MemberRequests;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.nio.file.Path;

/// Makes a member empty by renaming its data.
final class UtlSetAside implements UtlCommand {
  static final UtlSpec SPEC =
      UtlSpec.of(
              "set-aside",
              "--data-dir {dir} [flags]",
              "Renames the data of a member, which then starts as an empty one",
              UtlSetAside::new)
          .with(
              Flag.text(
                  "data-dir", "", "Path to the data directory of the member, which may be running"),
              Flag.bool("force", "Do it although the running member advises otherwise"))
          .requiring("data-dir");

  private final Path dataDir;
  private final boolean force;

  UtlSetAside(Arguments line) {
    dataDir = line.path("data-dir");
    force = line.is("force");
  }

  @Override
  public void run(UtlRoot root) throws IOException, OfflineException, StartException {
    root.out.print(new MemberRequests(dataDir).setAside(force) + "\n");
  }
}
