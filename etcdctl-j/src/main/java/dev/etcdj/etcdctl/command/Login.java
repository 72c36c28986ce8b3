package dev.etcdj.etcdctl.command;

import dev.etcdj.client.Client;
import dev.etcdj.client.transport.UserPassword;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import org.jspecify.annotations.Nullable;

/// The user that `--user` names, with the password after its colon, from `--password`, or asked
/// for.
public final class Login {
  /// What the user typed at the prompt. It is kept for the next login.
  private @Nullable String typed;

  /// The token that requests are to carry, or null for none.
  ///
  /// @throws Failure with exit 2 when the server does not take the password
  synchronized @Nullable String token(Client client, Arguments values, Console console) {
    String given = values.text("auth-jwt-token");
    if (!given.isEmpty()) {
      return given;
    }
    UserPassword user = user(values, console);
    if (user == null) {
      return null;
    }
    try {
      return Session.get(client.auth().authenticate(user.name(), user.password()));
    } catch (EtcdException e) {
      if (e.text().equals(RpcError.AUTH_NOT_ENABLED.text())) {
        return null;
      }
      throw new Failure(Failure.BAD_CONNECTION, ErrorText.of(e));
    }
  }

  /// Returns null if the flags name no user.
  public synchronized @Nullable UserPassword user(Arguments values, Console console) {
    String user = values.text("user");
    String password = values.text("password");
    if (password.isEmpty() && !user.isEmpty()) {
      int colon = user.indexOf(':');
      password = colon < 0 ? ask(console) : user.substring(colon + 1);
      user = colon < 0 ? user : user.substring(0, colon);
    }
    return user.isEmpty()
        ? null
        : new UserPassword(
            Parse.utf8(user, Failure.BAD_CONNECTION), Parse.utf8(password, Failure.BAD_CONNECTION));
  }

  private String ask(Console console) {
    if (typed == null) {
      typed = Password.ask("Password: ", console);
    }
    return typed;
  }
}
