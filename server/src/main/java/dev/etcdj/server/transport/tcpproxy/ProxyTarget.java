package dev.etcdj.server.transport.tcpproxy;

/// A member's client port.
///
/// @param host a name or an address, without brackets
/// @param priority the targets with the lowest value are used first (RFC 2782)
/// @param weight the share of connections among the targets of one priority
public record ProxyTarget(String host, int port, int priority, int weight) {
  /// The form `host:port`.
  public String address() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
