package dev.etcdj.etcdctl.doctor;

import dev.etcdj.etcdctl.command.Session;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.GlobalFlags;
import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.proto.text.ShellWords;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Writes `etcdctl-j` commands that run as they stand in the caller's shell. They repeat its
/// connection flags, but no password or token. Immutable.
public final class CommandLines {
  private static final String TOKEN = "auth-jwt-token";

  private final Map<String, String> flags;
  private final Map<String, String> environment;
  private final boolean wholeCluster;

  private CommandLines(
      Map<String, String> flags, Map<String, String> environment, boolean wholeCluster) {
    this.wholeCluster = wholeCluster;
    this.flags = flags;
    this.environment = environment;
  }

  /// For the caller of a command with these arguments.
  public static CommandLines of(Arguments arguments, Session session) {
    return of(arguments.given(), session.console().environment());
  }

  static CommandLines of(Map<String, String> given, Map<String, String> environment) {
    Map<String, String> flags = GlobalFlags.toRepeat(given, environment);
    boolean wholeCluster = GoText.parseBool(given.getOrDefault("cluster", "true"));
    // Not every command has every format.
    return new CommandLines(flags, environment, wholeCluster).without("write-out");
  }

  /// Returns the command with these words, which must already be quoted for a shell.
  public String ctl(String words) {
    StringBuilder variables = new StringBuilder();
    StringBuilder options = new StringBuilder();
    flags.forEach(
        (flag, value) -> {
          String word =
              flag.equals(TOKEN) && !value.isEmpty() ? "\"$TOKEN\"" : ShellWords.quote(value);
          // As etcdctl does, etcdctl-j refuses a flag whose variable is set.
          if (environment.containsKey(GlobalFlags.variableOf(flag))) {
            variables.append(GlobalFlags.variableOf(flag)).append('=').append(word).append(' ');
          } else if (!value.isEmpty()) {
            options.append("--").append(flag).append('=').append(word).append(' ');
          }
        });
    return variables + "etcdctl-j " + options + words;
  }

  /// Returns the command that examines the same members again.
  String doctor() {
    return ctl(wholeCluster ? "doctor" : "doctor --cluster=false");
  }

  /// Returns commands in which a global flag has another value.
  CommandLines with(String flag, String value) {
    Map<String, String> changed = new TreeMap<>(flags);
    changed.put(flag, value);
    return new CommandLines(changed, environment, wholeCluster);
  }

  private CommandLines without(String flag) {
    return with(flag, "");
  }

  /// Returns commands that go only to these members.
  CommandLines at(List<MemberCheckup> members) {
    return without("discovery-srv")
        .with(
            "endpoints",
            members.stream().map(MemberCheckup::endpoint).collect(Collectors.joining(",")));
  }

  /// Returns commands that ask for the password of root.
  CommandLines asRoot() {
    return without(TOKEN).without("password").with("user", "root");
  }

  /// Whether the commands begin with a login, which needs a quorum.
  boolean logsIn() {
    return !flags
        .getOrDefault("user", environment.getOrDefault(GlobalFlags.variableOf("user"), ""))
        .isEmpty();
  }
}
