package dev.etcdj.etcdctl.ui;

import dev.etcdj.etcdctl.command.CtlCommand;
import dev.etcdj.etcdctl.command.Session;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.doctor.CommandLines;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// `ui`: serves the page until it is interrupted. etcdctl has no such command.
public final class UiCommand {
  private static final int MAX_PORT = 65_535;

  private UiCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "ui",
        "",
        """
        Serves a read-only web page about the cluster

        The page shows the last hour, the members, live charts, what fills the store, the top lists, slow
        requests, the doctor's findings, and the keys with their history. It reads the cluster with the
        endpoints, certificates and user of this command.

        The command listens on 127.0.0.1 only, and prints an address with a random token. Whoever has
        that address and can reach the port reads what this command's user may read. Ctrl-C ends it.""",
        List.of(Flag.number("port", "port to listen on (if 0, any free port)")),
        UiCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    if (arguments.size() > 0) {
      throw new Failure(Failure.BAD_ARGS, "ui command does not accept arguments");
    }
    long port = arguments.number("port");
    if (port < 0 || port > MAX_PORT) {
      throw new Failure(Failure.BAD_ARGS, "--port must be between 0 and " + MAX_PORT);
    }
    ClusterInspector cluster = session.inspector(true);
    try {
      // A wrong endpoint or certificate is reported here, as by any other command.
      var _ = cluster.members();
    } catch (EtcdException e) {
      throw Session.failure(e);
    }
    Console console = session.console();
    CompletableFuture<Void> interrupted = console.interruption().expect();
    UiRoutes routes = new UiRoutes(cluster, CommandLines.of(arguments, session));
    try (UiServer server = new UiServer((int) port, routes::serve)) {
      console.line(server.url());
      console.errorLine(
          "Open this address in a browser, and keep it private. Ctrl-C ends the page.");
      session.await(interrupted);
    }
  }
}
