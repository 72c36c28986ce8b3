package dev.etcdj.etcdctl.command;

import dev.etcdj.client.auth.Auth;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// `user`: who may log in, and with which roles.
public final class UserCommands {
  private static final Flag INTERACTIVE =
      new Flag(
          "interactive",
          (char) 0,
          Flag.Kind.BOOL,
          "true",
          "ask for the password on the terminal; if false, read one word from stdin");

  private UserCommands() {}

  /// `user add`.
  public static CtlCommand add() {
    return new CtlCommand(
        "user add",
        "<user name or user:password> [options]",
        "Adds a new user",
        List.of(
            INTERACTIVE,
            Flag.text("new-user-password", "", "Supply password from the command line flag"),
            Flag.bool("no-password", "Create a user without password (CN based auth only)")),
        (arguments, session) -> {
          Parse.count(arguments, 1, "user add command requires user name as its argument");
          String user = Parse.name(arguments, 0);
          String password = arguments.text("new-user-password");
          boolean noPassword = arguments.is("no-password");
          int colon = user.indexOf(':');
          if (!noPassword && password.isEmpty()) {
            if (colon == 0) {
              throw new Failure(Failure.BAD_ARGS, "empty user name is not allowed");
            }
            password = colon < 0 ? newPassword(arguments, session) : user.substring(colon + 1);
            user = colon < 0 ? user : user.substring(0, colon);
          }
          Auth auth = session.client().auth();
          CompletableFuture<ResponseHeader> added =
              noPassword
                  ? auth.addUserWithoutPassword(user)
                  : auth.addUser(user, Parse.utf8(password, Failure.ERROR));
          session.print(added, "User " + user + " created");
        });
  }

  /// `user delete`.
  public static CtlCommand delete() {
    return new CtlCommand(
        "user delete",
        "<user name>",
        "Deletes a user",
        (arguments, session) -> {
          Parse.count(arguments, 1, "user delete command requires user name as its argument");
          String user = Parse.name(arguments, 0);
          session.print(session.client().auth().deleteUser(user), "User " + user + " deleted");
        });
  }

  /// `user get`.
  public static CtlCommand get() {
    return new CtlCommand(
        "user get",
        "<user name> [options]",
        "Gets detailed information of a user",
        List.of(Flag.bool("detail", "Show permissions of roles granted to the user")),
        (arguments, session) -> {
          Parse.count(arguments, 1, "user get command requires user name as its argument");
          String user = Parse.name(arguments, 0);
          Auth auth = session.client().auth();
          Console console = session.console();
          if (!arguments.is("detail")) {
            session.print(
                auth.user(user),
                found -> {
                  console.line("User: " + user);
                  console.print("Roles:");
                  found.roles().forEach(role -> console.print(" " + role));
                  console.line("");
                });
            return;
          }
          List<String> roles = session.await(auth.user(user)).roles();
          console.line("User: " + user);
          for (String role : roles) {
            console.line("");
            RoleCommands.print(role, session);
          }
        });
  }

  /// `user list`.
  public static CtlCommand list() {
    return new CtlCommand(
        "user list",
        "",
        "Lists all users",
        (arguments, session) -> {
          Parse.count(arguments, 0, "user list command requires no arguments");
          session.print(
              session.client().auth().users(),
              list -> list.users().forEach(session.console()::line));
        });
  }

  /// `user passwd`.
  public static CtlCommand passwd() {
    return new CtlCommand(
        "user passwd",
        "<user name> [options]",
        "Changes password of user",
        List.of(INTERACTIVE),
        (arguments, session) -> {
          Parse.count(arguments, 1, "user passwd command requires user name as its argument");
          String user = Parse.name(arguments, 0);
          String password = Parse.utf8(newPassword(arguments, session), Failure.ERROR);
          session.print(session.client().auth().changePassword(user, password), "Password updated");
        });
  }

  /// `user grant-role`.
  public static CtlCommand grantRole() {
    return new CtlCommand(
        "user grant-role",
        "<user name> <role name>",
        "Grants a role to a user",
        (arguments, session) -> {
          Parse.count(
              arguments, 2, "user grant command requires user name and role name as its argument");
          String user = Parse.name(arguments, 0);
          String role = Parse.name(arguments, 1);
          session.print(
              session.client().auth().grantRole(user, role),
              "Role " + role + " is granted to user " + user);
        });
  }

  /// `user revoke-role`.
  public static CtlCommand revokeRole() {
    return new CtlCommand(
        "user revoke-role",
        "<user name> <role name>",
        "Revokes a role from a user",
        (arguments, session) -> {
          Parse.count(
              arguments, 2, "user revoke-role requires user name and role name as its argument");
          String user = Parse.name(arguments, 0);
          String role = Parse.name(arguments, 1);
          session.print(
              session.client().auth().revokeRole(user, role),
              "Role " + role + " is revoked from user " + user);
        });
  }

  /// Asks twice for a password, so that a typing error does not lock the user out.
  private static String newPassword(Arguments arguments, Session session) {
    if (!arguments.is("interactive")) {
      return Password.word(session.console());
    }
    String user = Parse.name(arguments, 0);
    String password = Password.askNew("Password of " + user + ": ", session.console());
    if (password.isEmpty()) {
      throw new Failure(Failure.BAD_ARGS, "empty password");
    }
    String again =
        Password.askNew(
            "Type password of " + user + " again for confirmation: ", session.console());
    if (!password.equals(again)) {
      throw new Failure(Failure.BAD_ARGS, "given passwords are different");
    }
    return password;
  }
}
