package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.EndpointAnswer.HashKv;
import dev.etcdj.etcdctl.output.EndpointAnswer.Status;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.proto.status.EtcdException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// The `endpoint` commands that ask one member after the other. A member that cannot be asked is
/// named on standard error, and makes the exit code 1.
public final class EndpointCommands {
  private EndpointCommands() {}

  /// `endpoint status`: how each member is doing.
  public static CtlCommand status() {
    return new CtlCommand(
        "endpoint status",
        "",
        "Prints out the status of endpoints specified in `--endpoints` flag",
        List.of(Endpoints.CLUSTER),
        (arguments, session) -> {
          List<Status> answers = new ArrayList<>();
          Consumer<String> ask =
              at ->
                  answers.add(
                      new Status(at, Session.get(session.client().maintenance().status(at))));
          String error = askEach("status", ask, arguments, session);
          session.printer().status(answers);
          Failure.exitUnlessZero(error.isEmpty() ? 0 : Failure.ERROR);
        });
  }

  /// `endpoint hashkv`: a hash of each member's history, to compare.
  public static CtlCommand hashKv() {
    return new CtlCommand(
        "endpoint hashkv",
        "",
        "Prints the KV history hash for each endpoint in --endpoints",
        List.of(
            Endpoints.CLUSTER,
            Flag.number("rev", "maximum revision to hash (default: latest revision)")),
        (arguments, session) -> {
          List<HashKv> answers = new ArrayList<>();
          long revision = arguments.number("rev");
          Consumer<String> ask =
              at ->
                  answers.add(
                      new HashKv(
                          at, Session.get(session.client().maintenance().hashKv(at, revision))));
          String error = askEach("hash", ask, arguments, session);
          session.printer().hashKv(answers);
          if (!error.isEmpty()) {
            throw new Failure(Failure.ERROR, error);
          }
        });
  }

  /// Returns the last error, or an empty text.
  private static String askEach(
      String what, Consumer<String> ask, Arguments arguments, Session session) {
    String error = "";
    for (String endpoint : Endpoints.of(arguments, session)) {
      try {
        ask.accept(endpoint);
      } catch (EtcdException e) {
        error = ErrorText.of(e);
        session.explain(endpoint, error);
        String failed = "Failed to get the " + what + " of endpoint " + endpoint;
        session.console().errorLine(failed + " (" + error + ")");
      }
    }
    return error;
  }
}
