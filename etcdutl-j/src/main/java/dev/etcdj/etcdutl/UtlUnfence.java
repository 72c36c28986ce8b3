package dev.etcdj.etcdutl;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Path;

/// Lifts the mark of a member that was replaced or removed. It takes no lock: a marked member
/// writes nothing more, and a service manager may start it again and again.
final class UtlUnfence implements UtlCommand {
  static final UtlSpec SPEC =
      UtlSpec.of(
              "unfence",
              "--data-dir {dir} [flags]",
              "Lets a member start again that has learned that it was replaced or removed",
              UtlUnfence::new)
          .with(Flag.text("data-dir", "", "Path to the data directory of the member"))
          .requiring("data-dir");

  private final Path dataDir;

  UtlUnfence(Arguments line) {
    dataDir = line.path("data-dir");
  }

  @Override
  public void run(UtlRoot root) throws IOException {
    DataDir dir = new DataDir(dataDir);
    RealFileStore files = new RealFileStore();
    Fence.Kind lifted = Fence.lift(files, dir);
    if (lifted == Fence.Kind.LIFTED && !files.exists(dir.snap())) {
      throw new Failure(Failure.ERROR, "data-dir \"%s\" holds no member".formatted(dataDir));
    }
    root.out.print(
        switch (lifted) {
          case REPLACED ->
              "The fence is lifted. Stop the cluster that has taken over before you start this member, or both take writes.\n";
          case REMOVED ->
              "The fence is lifted. The member exits again if a peer or its own log says that it was removed.\n";
          case LIFTED -> "The member is not fenced.\n";
        });
  }
}
