package dev.etcdj.etcdctl.flags;

import static dev.etcdj.etcdctl.flags.Flag.bool;
import static dev.etcdj.etcdctl.flags.Flag.number;
import static dev.etcdj.etcdctl.flags.Flag.text;

import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.transport.MessageLimits;
import dev.etcdj.client.transport.Pings;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdctl.text.LogLine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// The flags of every command, each of which may come from `ETCDCTL_<NAME>` instead.
///
/// @param arguments values in force: command line, else environment, else fallback
public record GlobalFlags(Arguments arguments) {
  private static final String PREFIX = "ETCDCTL_";

  /// Of the watch command, and the version of the API, which half of all scripts set.
  private static final Set<String> NO_FLAGS = Set.of("WATCH_KEY", "WATCH_RANGE_END", "API");

  /// All of them, by name.
  public static final List<Flag> ALL =
      List.of(
          text(
              "auth-jwt-token",
              "",
              "JWT token used for authentication (if this option is used, --user and --password"
                  + " should not be set)"),
          text(
              "cacert",
              "",
              "verify certificates of TLS-enabled secure servers using this CA bundle"),
          text("cert", "", "identify secure client using this TLS certificate file"),
          Flag.duration(
              "command-timeout",
              "5s",
              "timeout for short running command (excluding dial timeout)"),
          bool("debug", "enable client-side debug logging"),
          Flag.duration("dial-timeout", "2s", "dial timeout for client connections"),
          text(
                  "discovery-srv",
                  "",
                  "domain name to query for SRV records describing cluster endpoints")
              .withLetter('d'),
          text("discovery-srv-name", "", "service name to query when using DNS discovery"),
          new Flag("endpoints", (char) 0, Flag.Kind.STRINGS, "127.0.0.1:2379", "gRPC endpoints"),
          bool("hex", "print byte strings as hex encoded strings"),
          on("insecure-discovery", "accept insecure SRV records describing cluster endpoints"),
          bool(
              "insecure-skip-tls-verify",
              "skip server certificate verification (CAUTION: this option should be enabled only"
                  + " for testing purposes)"),
          on("insecure-transport", "disable transport security for client connections"),
          Flag.duration("keepalive-time", "2s", "keepalive time for client connections"),
          Flag.duration("keepalive-timeout", "6s", "keepalive timeout for client connections"),
          text("key", "", "identify secure client using this TLS key file"),
          number(
              "max-recv-bytes",
              "client-side response receive limit in bytes (if 0, it defaults to"
                  + " \"math.MaxInt32\")"),
          number(
              "max-request-bytes",
              "client-side request send limit in bytes (if 0, it defaults to 2.0 MiB (2 * 1024 *"
                  + " 1024).)"),
          text(
              "password",
              "",
              "password for authentication (if this option is used, --user option shouldn't include"
                  + " password)"),
          text(
              "user",
              "",
              "username[:password] for authentication (prompt if password is not supplied)"),
          text(
                  "write-out",
                  "simple",
                  "set the output format (fields, json, protobuf, simple, table)")
              .withLetter('w'));

  /// The flags that say how to reach a cluster and log in.
  public static final List<Flag> CONNECTION =
      ALL.stream()
          .filter(
              flag ->
                  !Set.of("debug", "hex", "max-request-bytes", "write-out").contains(flag.name()))
          .toList();

  private static Flag on(String name, String help) {
    return new Flag(name, (char) 0, Flag.Kind.BOOL, "true", help);
  }

  /// Adds what the environment says to what the command line gave. A variable that says nothing
  /// sensible is dropped, one that belongs to no flag is warned of, as etcdctl does.
  ///
  /// @throws Failure with exit 1 and its own log line when a flag and its variable are both set
  public static GlobalFlags resolve(Arguments arguments, Console console) {
    Map<String, String> values = new HashMap<>(arguments.given());
    Map<String, String> variables = new TreeMap<>();
    console
        .environment()
        .forEach(
            (name, value) -> {
              if (name.startsWith(PREFIX)) {
                variables.put(name.substring(PREFIX.length()), value);
              }
            });
    FlagParser checks = new FlagParser(ALL);
    for (Flag flag : ALL) {
      String value = variables.remove(variable(flag.name()));
      if (value == null) {
        continue;
      }
      if (arguments.has(flag.name())) {
        console.errorLine(
            logLine(
                "fatal",
                "conflicting environment variable is shadowed by corresponding command-line flag"
                    + " (either unset environment variable or disable flag))",
                PREFIX + variable(flag.name())));
        throw new Failure(Failure.ERROR, "");
      }
      try {
        checks.check(flag.name(), value);
        if (!value.isEmpty()) {
          values.put(flag.name(), value);
        }
      } catch (Failure ignored) {
        // etcdctl keeps the fallback without a word.
      }
    }
    variables.keySet().removeAll(NO_FLAGS);
    variables.forEach(
        (name, value) ->
            console.errorLine(
                logLine(
                    "warn",
                    "unrecognized environment variable",
                    PREFIX + name + "=" + redacted(name, value))));
    Arguments resolved =
        new Arguments(
            Map.copyOf(values), arguments.flags(), arguments.positional(), arguments.executed());
    return new GlobalFlags(resolved);
  }

  private static String variable(String flag) {
    return flag.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /// Hides the value of a variable whose name, even if it is misspelled, suggests a secret.
  private static String redacted(String variable, String value) {
    if (variable.matches(".*(PAS|PW|SECRET|TOKEN).*") && !value.isEmpty()) {
      return "REDACTED";
    }
    return variable.contains("USER") ? value.replaceFirst("(?s):.*", ":REDACTED") : value;
  }

  private static String logLine(String level, String message, String variable) {
    return LogLine.of(level, message, List.of(Map.entry("environment-variable", variable)));
  }

  /// The values in force as `ETCDCTL_NAME=value` lines, for `--debug`.
  public List<String> dump() {
    List<String> lines = new ArrayList<>();
    for (Flag flag : ALL) {
      String value = redacted(variable(flag.name()), arguments.text(flag.name()));
      lines.add(
          PREFIX
              + variable(flag.name())
              + "="
              + (flag.kind() == Flag.Kind.STRINGS ? "[" + value.replace(",", " ") + "]" : value));
    }
    return lines;
  }

  /// Returns the endpoints that the domain of `--discovery-srv` names, or else those given.
  public List<String> endpoints(Console console) {
    List<String> found = Discovery.endpoints(arguments, console::errorLine);
    return found.isEmpty() ? arguments.list("endpoints") : found;
  }

  /// Returns the flags among `given` with which another command reaches the same cluster. They
  /// hold no password, so that they can be printed, but they may hold `--auth-jwt-token`.
  public static Map<String, String> toRepeat(
      Map<String, String> given, Map<String, String> environment) {
    Map<String, String> flags = new TreeMap<>(given);
    flags.keySet().retainAll(CONNECTION.stream().map(Flag::name).toList());
    flags.remove("password");
    // Only beside a separate password is a colon part of the name.
    if (given
        .getOrDefault("password", environment.getOrDefault(variableOf("password"), ""))
        .isEmpty()) {
      flags.computeIfPresent("user", (_, user) -> user.split(":", -1)[0]);
    }
    return flags;
  }

  /// A client's settings with the TLS files, timeouts and message limits of these flags.
  public ClientConfig.Builder clientConfig(List<String> endpoints) {
    long requestBytes = arguments.number("max-request-bytes");
    long responseBytes = arguments.number("max-recv-bytes");
    return ClientConfig.builder()
        .endpoints(endpoints)
        .tls(TlsFlags.options(arguments))
        .connectTimeout(duration("dial-timeout"))
        .callTimeout(duration("command-timeout"))
        .pings(new Pings(duration("keepalive-time"), duration("keepalive-timeout")))
        .limits(
            new MessageLimits(
                requestBytes == 0
                    ? MessageLimits.DEFAULT.requestBytes()
                    : Math.clamp(requestBytes, -1, Integer.MAX_VALUE),
                responseBytes == 0
                    ? MessageLimits.DEFAULT.responseBytes()
                    : Math.clamp(responseBytes, -1, Integer.MAX_VALUE)));
  }

  /// The name of the variable that may replace `flag`.
  public static String variableOf(String flag) {
    return PREFIX + variable(flag);
  }

  /// A duration's value.
  public Duration duration(String name) {
    return GoDuration.parse(arguments.text(name));
  }
}
