package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.EndpointAnswer;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.proto.status.EtcdException;
import java.util.ArrayList;
import java.util.List;

/// `endpoint hashkv`: a hash of each member's history, to compare.
public final class EndpointHashKvCommand {
  private EndpointHashKvCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "endpoint hashkv",
        "",
        "Prints the KV history hash for each endpoint in --endpoints",
        List.of(
            Endpoints.CLUSTER,
            Flag.number("rev", "maximum revision to hash (default: latest revision)")),
        EndpointHashKvCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    List<EndpointAnswer.HashKv> answers = new ArrayList<>();
    String lastError = "";
    for (String endpoint : Endpoints.of(arguments, session)) {
      try {
        answers.add(
            new EndpointAnswer.HashKv(
                endpoint,
                Session.get(
                    session.client().maintenance().hashKv(endpoint, arguments.number("rev")))));
      } catch (EtcdException e) {
        lastError = ErrorText.of(e);
        session.explain(endpoint, lastError);
        session
            .console()
            .errorLine("Failed to get the hash of endpoint " + endpoint + " (" + lastError + ")");
      }
    }
    session.printer().hashKv(answers);
    if (!lastError.isEmpty()) {
      throw new Failure(Failure.ERROR, lastError);
    }
  }
}
