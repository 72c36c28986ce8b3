package dev.etcdj.server.transport.http;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Which web pages may use a port: where they come from (CORS), and by which host names they reach
/// it, so that none can do so by a name of its own that leads here (DNS rebinding). `*` stands for
/// all.
///
/// @param origins as a browser names them, `http://host:port`
/// @param hosts names or addresses without a port
public record WebAccess(Set<String> origins, Set<String> hosts) {
  /// Everybody.
  public static final WebAccess ALL = new WebAccess(Set.of("*"), Set.of("*"));

  private static final String MISDIRECTED =
      """

      etcd received your request, but the Host header was unrecognized.

      To fix this, choose one of the following options:
      - Enable TLS, then any HTTPS request will be allowed.
      - Add the hostname you want to use to the whitelist in settings.
        - e.g. etcd --host-whitelist "%s"

      This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
      """;

  public WebAccess {
    origins = Set.copyOf(origins);
    hosts = Set.copyOf(hosts);
  }

  /// What every answer to a page of `origin` carries: names and values in turn.
  List<String> headers(@Nullable String origin) {
    String allowed = origins.contains("*") ? "*" : origin;
    if (allowed == null || !origins.contains(allowed)) {
      return List.of();
    }
    return List.of(
        "Access-Control-Allow-Methods",
        "POST, GET, OPTIONS, PUT, DELETE",
        "Access-Control-Allow-Origin",
        allowed,
        "Access-Control-Allow-Headers",
        "accept, content-type, authorization");
  }

  /// What answers a request to a host that is not this one, or null.
  ///
  /// @param hostAndPort as the request names them
  @Nullable HttpReply refusal(@Nullable String hostAndPort) {
    if (hosts.contains("*")) {
      return null;
    }
    String host = hostAndPort == null ? "" : withoutPort(hostAndPort);
    return hosts.contains(host) ? null : HttpReply.error(421, MISDIRECTED.formatted(host));
  }

  private static String withoutPort(String hostAndPort) {
    if (hostAndPort.startsWith("[")) {
      int end = hostAndPort.indexOf(']');
      return end < 0 ? hostAndPort : hostAndPort.substring(1, end);
    }
    int colon = hostAndPort.indexOf(':');
    return colon < 0 ? hostAndPort : hostAndPort.substring(0, colon);
  }
}
