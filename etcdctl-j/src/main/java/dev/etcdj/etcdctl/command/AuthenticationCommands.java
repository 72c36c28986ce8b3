package dev.etcdj.etcdctl.command;

import dev.etcdj.client.auth.Auth;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;

/// `auth`: whether permissions are checked.
public final class AuthenticationCommands {
  private static final String ROOT = "root";

  private AuthenticationCommands() {}

  /// `auth disable`.
  public static CtlCommand disable() {
    return new CtlCommand(
        "auth disable",
        "",
        "Disables authentication",
        (arguments, session) -> {
          Parse.count(arguments, 0, "auth disable command does not accept any arguments");
          session.await(session.client().auth().disable());
          session.console().line("Authentication Disabled");
        });
  }

  /// `auth enable`. The role `root` is made and given to the user `root` when it is missing.
  public static CtlCommand enable() {
    return new CtlCommand(
        "auth enable",
        "",
        "Enables authentication",
        (arguments, session) -> {
          Parse.count(arguments, 0, "auth enable command does not accept any arguments");
          Auth auth = session.client().auth();
          try {
            Session.get(auth.enable());
          } catch (EtcdException e) {
            if (!e.text().equals(RpcError.ROOT_ROLE_NOT_EXIST.text())) {
              throw Session.failure(e);
            }
            session.await(auth.addRole(ROOT));
            session.await(auth.grantRole(ROOT, ROOT));
            session.await(auth.enable());
          }
          session.console().line("Authentication Enabled");
        });
  }

  /// `auth status`.
  public static CtlCommand status() {
    return new CtlCommand(
        "auth status",
        "",
        "Returns authentication status",
        (arguments, session) -> {
          Parse.count(arguments, 0, "auth status command does not accept any arguments");
          Console console = session.console();
          session.print(
              session.client().auth().status(),
              status -> {
                console.line("Authentication Status: " + status.enabled());
                console.line("AuthRevision: " + Long.toUnsignedString(status.authRevision()));
              });
        });
  }
}
