package dev.etcdj.etcdctl.command;

import dev.etcdj.client.maintenance.Maintenance;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.text.GoText;

/// `move-leader`: has the leader hand over. Only the leader takes the request, so it must be among
/// the endpoints.
public final class MoveLeaderCommand {
  private MoveLeaderCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "move-leader",
        "<transferee-member-id>",
        "Transfers leadership to another etcd cluster member.",
        MoveLeaderCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    Parse.count(arguments, 1, "move-leader command needs 1 argument");
    long target;
    try {
      target = GoText.parseUnsigned(arguments.at(0), 16);
    } catch (IllegalArgumentException e) {
      throw new Failure(Failure.BAD_ARGS, String.valueOf(e.getMessage()));
    }
    Maintenance maintenance = session.client().maintenance();
    for (String endpoint : session.endpoints()) {
      StatusResponse status = session.await(maintenance.status(endpoint));
      if (status.leader() == status.header().memberId()) {
        session.print(
            maintenance.moveLeader(endpoint, target),
            "Leadership transferred from "
                + Long.toHexString(status.leader())
                + " to "
                + Long.toHexString(target));
        return;
      }
    }
    throw new Failure(
        Failure.BAD_ARGS,
        "no leader endpoint given at [" + String.join(" ", session.endpoints()) + "]");
  }
}
