package dev.etcdj.etcdctl.command;

import dev.etcdj.client.maintenance.DowngradeResponse;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import java.util.concurrent.CompletableFuture;

/// `downgrade`: going back to the version before.
public final class DowngradeCommands {
  private DowngradeCommands() {}

  /// `downgrade cancel`.
  public static CtlCommand cancel() {
    return new CtlCommand(
        "downgrade cancel",
        "",
        "Cancel the ongoing downgrade action to cluster",
        (arguments, session) ->
            print("cancel", session.client().maintenance().cancelDowngrade(), session));
  }

  /// `downgrade enable`.
  public static CtlCommand enable() {
    return new CtlCommand(
        "downgrade enable",
        "<TARGET_VERSION>",
        "Start a downgrade action to cluster",
        (arguments, session) -> {
          String version = target(arguments);
          print("enable", session.client().maintenance().enableDowngrade(version), session);
        });
  }

  /// `downgrade validate`.
  public static CtlCommand validate() {
    return new CtlCommand(
        "downgrade validate",
        "<TARGET_VERSION>",
        "Validate downgrade capability before starting downgrade",
        (arguments, session) -> {
          String version = target(arguments);
          print("validate", session.client().maintenance().validateDowngrade(version), session);
        });
  }

  private static void print(
      String action, CompletableFuture<DowngradeResponse> call, Session session) {
    String line = "Downgrade " + action + " success, cluster version ";
    session.print(call, response -> session.console().line(line + response.version()));
  }

  private static String target(Arguments arguments) {
    if (arguments.size() == 0) {
      throw new Failure(Failure.BAD_ARGS, "TARGET_VERSION not provided");
    }
    if (arguments.size() > 1) {
      throw new Failure(Failure.BAD_ARGS, "too many arguments");
    }
    if (arguments.at(0).isEmpty()) {
      throw new Failure(Failure.BAD_ARGS, "target version not provided");
    }
    return arguments.at(0);
  }
}
