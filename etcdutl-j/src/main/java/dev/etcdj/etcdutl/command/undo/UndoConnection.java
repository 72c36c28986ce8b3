package dev.etcdj.etcdutl.command.undo;

import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Discovery;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.flags.FlagParser;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import dev.etcdj.etcdutl.undo.LiveCluster;
import java.io.Console;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// etcdctl's flags for reaching a cluster. Each may come from `ETCDCTL_<NAME>` instead.
final class UndoConnection {
  static final List<Flag> FLAGS =
      List.of(
          new Flag(
              "endpoints",
              (char) 0,
              Flag.Kind.LIST,
              "127.0.0.1:2379",
              "Client addresses of the members"),
          Flag.number("max-recv-bytes", 16 << 20, "Largest response to accept, 0 for no limit"),
          global("auth-jwt-token", "JWT to send instead of logging in"),
          global("cacert", "CA bundle that verifies the members' certificates"),
          global("cert", "Client certificate"),
          global("key", "Key of the client certificate"),
          global("command-timeout", "Timeout of each request"),
          global("dial-timeout", "Timeout of each attempt to connect"),
          global("keepalive-time", "Idle time after which a connection is checked"),
          global("keepalive-timeout", "Timeout of that check"),
          global("discovery-srv", "Domain whose SRV records name the endpoints"),
          global("discovery-srv-name", "Suffix of the service name in those records"),
          global("insecure-discovery", "Accept SRV records without TLS"),
          global("insecure-skip-tls-verify", "Do not verify the members' certificates"),
          global("insecure-transport", "Use no TLS unless an endpoint or another flag asks for it"),
          global("password", "Password of --user"),
          global("user", "username[:password]; a missing password is asked for"));

  private final Arguments line;

  UndoConnection(Arguments line) {
    this.line = line;
  }

  /// A flag with the kind and the default that it has in etcdctl-j.
  private static Flag global(String name, String help) {
    Flag flag = Objects.requireNonNull(Flag.find(GlobalFlags.ALL, "--" + name));
    return new Flag(name, (char) 0, flag.kind(), flag.fallback(), help);
  }

  /// Returns the given flags as words for a shell, each after a space, without secrets.
  String asArguments() {
    StringBuilder words = new StringBuilder();
    for (Flag flag : FLAGS) {
      String name = flag.name();
      if (line.has(name) && !List.of("password", "auth-jwt-token").contains(name)) {
        String value = name.equals("user") ? userName(line) : line.text(name);
        words.append(' ').append(quote(flag.dashed() + "=" + value));
      }
    }
    return words.toString();
  }

  /// Quotes `word` for a shell, if it needs that.
  static String quote(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /// @throws Failure if a flag and its variable are both set, which etcdctl refuses too
  ClientConfig config(Map<String, String> environment) throws IOException {
    Map<String, String> values = new HashMap<>(line.given());
    values.put("max-request-bytes", Integer.toString(Integer.MAX_VALUE));
    for (Flag flag : FLAGS) {
      String variable = GlobalFlags.variableOf(flag);
      String value = environment.getOrDefault(variable, "");
      if (!value.isEmpty()) {
        Failure.require(
            !line.has(flag.name()),
            "both %s and %s are set: unset one".formatted(flag.dashed(), variable));
        new FlagParser(FLAGS).check(flag.name(), value);
        values.put(flag.name(), value);
      }
    }
    return config(new Arguments(values, line.flags(), List.of(), List.of()));
  }

  private static ClientConfig config(Arguments values) throws IOException {
    List<String> endpoints =
        values.text("discovery-srv").isEmpty()
            ? values.list("endpoints")
            : Discovery.endpoints(values, _ -> {});
    ClientConfig.Builder config = new GlobalFlags(values).clientConfig(endpoints);
    TlsOptions tls =
        LiveCluster.tls(
            values.pathOrNull("cacert"),
            values.pathOrNull("cert"),
            values.pathOrNull("key"),
            values.is("insecure-skip-tls-verify"));
    if (!values.is("insecure-transport") || !tls.equals(TlsOptions.SYSTEM)) {
      config.tls(tls);
    }
    String token = values.text("auth-jwt-token");
    String user = values.text("user");
    String password = values.text("password");
    if (!token.isEmpty()) {
      config.tokens(() -> token);
    } else if (!user.isEmpty()) {
      config.user(userName(values), password.isEmpty() ? otherPassword(user) : password);
    }
    return config.build();
  }

  private static String userName(Arguments values) {
    String user = values.text("user");
    return values.text("password").isEmpty() ? user.split(":", 2)[0] : user;
  }

  /// Returns the password in `--user`, or asks for one.
  private static String otherPassword(String user) {
    if (user.contains(":")) {
      return user.split(":", 2)[1];
    }
    Console terminal = System.console();
    char[] typed =
        terminal == null || !terminal.isTerminal() ? null : terminal.readPassword("Password: ");
    if (typed == null) {
      throw new Failure(Failure.BAD_ARGS, "--user needs a password: set ETCDCTL_PASSWORD");
    }
    return new String(typed);
  }
}
