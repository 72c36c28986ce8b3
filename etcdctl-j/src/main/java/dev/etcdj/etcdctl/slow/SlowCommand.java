package dev.etcdj.etcdctl.slow;

import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.command.Session;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.proto.status.EtcdException;
import java.time.Duration;
import java.util.List;

/// `slow`: shows the latest slow requests. etcdctl has no such command.
public final class SlowCommand {
  private SlowCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "slow",
        "[options]",
        """
        Shows the latest slow requests, the newest first

        MOSTLY IN is the stage in which a request spent the most time; -w json has all stages. With
        authentication, only root may run this command. etcd writes slow requests only to its log.""",
        List.of(
            Flag.WHOLE_CLUSTER,
            Flag.number("limit", 20, "maximum number of requests"),
            Flag.duration("since", "0s", "leave out requests older than this (if 0, none)")),
        SlowCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    if (arguments.size() > 0) {
      throw new Failure(Failure.BAD_ARGS, "slow command does not accept arguments");
    }
    int limit = arguments.atLeast("limit", 1);
    Duration since = GoDuration.parse(arguments.text("since"));
    if (since.isNegative()) {
      throw new Failure(Failure.BAD_ARGS, "--since must not be negative");
    }
    Printer printer = session.reportPrinter();
    try {
      printer.report(SlowReport.read(session.inspector(arguments.is("cluster")), limit, since));
    } catch (EtcdException e) {
      throw Session.failure(e);
    }
  }
}
