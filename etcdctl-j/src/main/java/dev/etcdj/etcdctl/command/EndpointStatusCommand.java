package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.output.EndpointAnswer;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.proto.status.EtcdException;
import java.util.ArrayList;
import java.util.List;

/// `endpoint status`: how each member is doing. One that cannot be asked is told on standard error
/// and makes the exit code 1.
public final class EndpointStatusCommand {
  private EndpointStatusCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "endpoint status",
        "",
        "Prints out the status of endpoints specified in `--endpoints` flag",
        List.of(Endpoints.CLUSTER),
        EndpointStatusCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    List<EndpointAnswer.Status> answers = new ArrayList<>();
    int exit = 0;
    for (String endpoint : Endpoints.of(arguments, session)) {
      try {
        answers.add(
            new EndpointAnswer.Status(
                endpoint, Session.get(session.client().maintenance().status(endpoint))));
      } catch (EtcdException e) {
        session.explain(endpoint, ErrorText.of(e));
        session
            .console()
            .errorLine(
                "Failed to get the status of endpoint " + endpoint + " (" + ErrorText.of(e) + ")");
        exit = Failure.ERROR;
      }
    }
    session.printer().status(answers);
    Failure.exitUnlessZero(exit);
  }
}
