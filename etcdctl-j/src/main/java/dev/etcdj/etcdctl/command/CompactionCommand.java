package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.text.GoText;
import java.util.List;

/// `compaction`: gives up old history. It prints the same line in every format.
public final class CompactionCommand {
  private CompactionCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "compaction",
        "[options] <revision>",
        "Compacts the event history in etcd",
        List.of(
            Flag.bool(
                "physical",
                "'true' to wait for compaction to physically remove all old revisions")),
        CompactionCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    if (arguments.size() != 1) {
      throw new Failure(Failure.BAD_ARGS, "compaction command needs 1 argument");
    }
    long revision;
    try {
      revision = GoText.parseInt(arguments.at(0), 10);
    } catch (IllegalArgumentException e) {
      throw new Failure(Failure.ERROR, String.valueOf(e.getMessage()));
    }
    session.await(session.client().kv().compact(revision, arguments.is("physical")));
    session.console().line("compacted revision " + revision);
  }
}
