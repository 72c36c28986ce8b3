package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ConfigException.Kind;
import dev.etcdj.server.config.Durations;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// The flags of `etcd-j gateway start`. As in etcd, they have two dashes and no variables.
///
/// @param endpoints each is `host:port` or a URL
/// @param srvDomain empty for no discovery
/// @param retryNanos positive
public record GatewayFlags(
    String listenAddress,
    List<String> endpoints,
    String srvDomain,
    String srvName,
    boolean insecureDiscovery,
    String trustedCaFile,
    long retryNanos) {

  /// What `--help` prints.
  public static final String USAGE =
      """
      The TCP gateway forwards connections to the members of a cluster.

      Usage:
        etcd-j gateway start [flags]

      Flags:
            --discovery-srv string        Domain whose SRV records name the members.
            --discovery-srv-name string   Suffix of the service name in those records.
            --endpoints strings           Members, separated by commas (default 127.0.0.1:2379).
        -h, --help                        Show this help.
            --insecure-discovery          Also use SRV records of members without TLS.
            --listen-addr string          Address to listen on (default 127.0.0.1:23790).
            --retry-delay duration        Interval at which failed members are dialed (default 1m0s).
            --trusted-ca-file string      CA file that must be readable for secure discovery.
      """;

  /// What etcd uses for a delay of 0.
  private static final long UNSET_RETRY_NANOS = TimeUnit.MINUTES.toNanos(5);

  /// The flags without the subcommand `start`, which may stand anywhere among them.
  ///
  /// @param arguments what follows `gateway`
  /// @throws ConfigException if they name another subcommand, or none
  public static List<String> withoutStart(List<String> arguments) throws ConfigException {
    int at = 0;
    while (at < arguments.size() && arguments.get(at).startsWith("-")) {
      String flag = arguments.get(at);
      at += flag.contains("=") || flag.equals("--insecure-discovery") ? 1 : 2;
    }
    if (at >= arguments.size()) {
      throw new ConfigException(Kind.GRAMMAR, "\"etcd-j gateway\" needs the command \"start\"");
    }
    List<String> flags = new ArrayList<>(arguments);
    String command = flags.remove(at);
    if (!command.equals("start")) {
      throw new ConfigException(
          Kind.GRAMMAR, "unknown command \"%s\" for \"etcd-j gateway\"".formatted(command));
    }
    return flags;
  }

  /// @param arguments the flags alone
  /// @throws ConfigException in etcd's words
  public static GatewayFlags parse(List<String> arguments) throws ConfigException {
    String listen = "127.0.0.1:23790";
    List<String> endpoints = null;
    String domain = "";
    String service = "";
    boolean insecure = false;
    String ca = "";
    long retryNanos = TimeUnit.MINUTES.toNanos(1);
    for (Iterator<String> rest = arguments.iterator(); rest.hasNext(); ) {
      String[] flag = rest.next().split("=", 2);
      String value = "";
      try {
        switch (flag[0]) {
          case "--listen-addr" -> listen = value(flag, rest);
          case "--discovery-srv" -> domain = value(flag, rest);
          case "--discovery-srv-name" -> service = value(flag, rest);
          case "--trusted-ca-file" -> ca = value(flag, rest);
          case "--endpoints" -> {
            endpoints = endpoints == null ? new ArrayList<>() : endpoints;
            endpoints.addAll(ValueType.LIST.parser().apply(value(flag, rest)));
          }
          case "--insecure-discovery" -> {
            value = flag.length == 2 ? flag[1] : "true";
            insecure = ValueType.BOOL.parser().apply(value);
          }
          case "--retry-delay" -> {
            value = value(flag, rest);
            retryNanos = Durations.parse(value);
            if (retryNanos < 0) {
              throw new IllegalArgumentException("the delay is negative");
            }
          }
          default ->
              throw new ConfigException(
                  Kind.GRAMMAR,
                  (flag[0].startsWith("-") ? "unknown flag: " : "unexpected argument: ") + flag[0]);
        }
      } catch (IllegalArgumentException e) {
        throw new ConfigException(
            Kind.GRAMMAR,
            "invalid argument \"%s\" for \"%s\" flag: %s"
                .formatted(value, flag[0], e.getMessage()));
      }
    }
    return new GatewayFlags(
        listen,
        endpoints == null ? List.of("127.0.0.1:2379") : List.copyOf(endpoints),
        domain,
        service,
        insecure,
        ca,
        retryNanos == 0 ? UNSET_RETRY_NANOS : retryNanos);
  }

  private static String value(String[] flag, Iterator<String> rest) throws ConfigException {
    if (flag.length == 1 && !rest.hasNext()) {
      throw new ConfigException(Kind.GRAMMAR, "flag needs an argument: " + flag[0]);
    }
    return flag.length == 2 ? flag[1] : rest.next();
  }
}
