package dev.etcdj.etcdutl.command.undo;

import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.transport.UserPassword;
import dev.etcdj.etcdctl.command.Login;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import dev.etcdj.proto.text.ShellWords;
import java.util.List;
import java.util.Map;

/// etcdctl's flags for reaching a cluster. Each may come from `ETCDCTL_<NAME>` instead.
final class UndoConnection {
  /// Responses have a limit by default, so that a page of large values cannot fill the heap.
  private static final Flag MAX_RECV_BYTES =
      Flag.number("max-recv-bytes", 16 << 20, "largest response to accept, 0 for no limit");

  static final List<Flag> FLAGS =
      GlobalFlags.CONNECTION.stream()
          .map(flag -> flag.name().equals(MAX_RECV_BYTES.name()) ? MAX_RECV_BYTES : flag)
          .toList();

  private final Arguments line;
  private final Console console;

  /// @param console has the environment, and asks for a missing password
  UndoConnection(Arguments line, Console console) {
    // This program's --write-out has no variable.
    this.line = line.changed(Map.of("write-out", ""));
    this.console = console;
  }

  /// Returns the given flags as words for a shell, each after a space, without secrets.
  String asArguments() {
    Map<String, String> flags = GlobalFlags.toRepeat(line.given(), console.environment());
    flags.remove("auth-jwt-token");
    StringBuilder words = new StringBuilder();
    flags.forEach(
        (name, value) -> words.append(' ').append(ShellWords.quote("--" + name + "=" + value)));
    return words.toString();
  }

  /// @throws Failure where etcdctl refuses the flags too
  ClientConfig config() {
    Arguments values =
        GlobalFlags.resolve(line, console)
            .arguments()
            .changed(Map.of("max-request-bytes", Integer.toString(Integer.MAX_VALUE)));
    GlobalFlags globals = new GlobalFlags(values);
    ClientConfig.Builder config = globals.clientConfig(globals.endpoints(console));
    String token = values.text("auth-jwt-token");
    if (!token.isEmpty()) {
      return config.tokens(() -> token).build();
    }
    UserPassword user = new Login().user(values, console);
    console.flush();
    return (user == null ? config : config.user(user.name(), user.password())).build();
  }
}
