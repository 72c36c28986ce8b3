package dev.etcdj.etcdctl.command;

import dev.etcdj.client.Client;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// `make-mirror`: copies keys to another cluster and goes on with every change, until it fails. It
/// prints every 30 seconds how many keys it has sent.
public final class MakeMirrorCommand {
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(30);

  private MakeMirrorCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "make-mirror",
        "[options] <destination>",
        "Makes a mirror at the destination etcd cluster",
        List.of(
            Flag.text(
                "dest-cacert",
                "",
                "Verify certificates of TLS enabled secure servers using this CA bundle"),
            Flag.text(
                "dest-cert",
                "",
                "Identify secure client using this TLS certificate file for the destination cluster"),
            new Flag(
                "dest-insecure-transport",
                (char) 0,
                Flag.Kind.BOOL,
                "true",
                "Disable transport security for client connections"),
            Flag.text("dest-key", "", "Identify secure client using this TLS key file"),
            Flag.text(
                "dest-password",
                "",
                "Destination password for authentication (if this option is used, --user option"
                    + " shouldn't include password)"),
            Flag.text(
                "dest-prefix",
                "",
                "destination prefix to mirror a prefix to a different prefix in the destination"
                    + " cluster"),
            Flag.text(
                "dest-user",
                "",
                "Destination username[:password] for authentication (prompt if password is not"
                    + " supplied)"),
            new Flag(
                "max-txn-ops",
                (char) 0,
                Flag.Kind.UINT,
                "128",
                "Maximum number of operations permitted in a transaction during syncing updates."),
            Flag.bool("no-dest-prefix", "mirror key-values to the root of the destination cluster"),
            Flag.text("prefix", "", "Key-value prefix to mirror"),
            Flag.number("rev", "Specify the kv revision to start to mirror")),
        MakeMirrorCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    Parse.count(arguments, 1, "make-mirror takes one destination argument");
    String prefix = arguments.text("prefix");
    String destinationPrefix = arguments.text("dest-prefix");
    if (arguments.is("no-dest-prefix") && !destinationPrefix.isEmpty()) {
      throw new Failure(
          Failure.BAD_ARGS,
          "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
    }
    if (destinationPrefix.isEmpty() && !arguments.is("no-dest-prefix")) {
      destinationPrefix = prefix;
    }
    Map<String, String> changes = destination(arguments, session.console());
    try (Session destination = session.elsewhere(changes)) {
      Client to = destination.client();
      Client from = session.client();
      Mirror mirror =
          new Mirror(
              from,
              to,
              prefix,
              destinationPrefix,
              Math.toIntExact(arguments.number("max-txn-ops")));
      Thread.ofVirtual().name("mirror-report").start(() -> report(mirror, session.console()));
      long revision = arguments.number("rev");
      mirror.follow(revision > 1 ? revision - 1 : mirror.copy(session), session);
      throw new Failure(Failure.ERROR, "");
    }
  }

  /// The global flags that differ for the other cluster; empty: not given there.
  private static Map<String, String> destination(Arguments arguments, Console console) {
    Map<String, String> changes = new HashMap<>();
    changes.put("endpoints", arguments.at(0));
    changes.put("cacert", arguments.text("dest-cacert"));
    changes.put("cert", arguments.text("dest-cert"));
    changes.put("key", arguments.text("dest-key"));
    changes.put("insecure-transport", arguments.text("dest-insecure-transport"));
    for (String none : List.of("auth-jwt-token", "discovery-srv", "insecure-skip-tls-verify")) {
      changes.put(none, "");
    }
    String user = arguments.text("dest-user");
    String password = arguments.text("dest-password");
    if (!user.isEmpty() && !user.contains(":") && password.isEmpty()) {
      password = Password.ask("Destination Password: ", console);
    }
    changes.put("user", user);
    changes.put("password", password);
    return changes;
  }

  private static void report(Mirror mirror, Console console) {
    try {
      while (true) {
        Thread.sleep(REPORT_INTERVAL);
        console.line(Long.toString(mirror.sent()));
        console.flush();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
