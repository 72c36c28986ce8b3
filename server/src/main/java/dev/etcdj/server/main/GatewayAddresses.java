package dev.etcdj.server.main;

import dev.etcdj.proto.host.SrvRecords;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.server.config.flags.GatewayFlags;
import dev.etcdj.server.transport.tcpproxy.ProxyTarget;
import dev.etcdj.server.transport.tcpproxy.TcpProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Where the gateway listens, and the members that it forwards to.
record GatewayAddresses(InetSocketAddress listen, List<ProxyTarget> targets) {
  private static final Logger LOG = LoggerFactory.getLogger(GatewayAddresses.class);
  private static final Pattern HOST_PORT =
      Pattern.compile("(?:\\[(?<v6>[^]]+)]|(?<host>[^:/]*)):(?<port>[0-9]{1,5})");
  private static final int MAX_PORT = 65_535;

  /// Resolves the flags. If discovery leaves no member, `--endpoints` applies. Blocks.
  ///
  /// @throws IOException in etcd's words
  static GatewayAddresses of(GatewayFlags flags) throws IOException {
    List<ProxyTarget> targets = flags.srvDomain().isEmpty() ? new ArrayList<>() : discover(flags);
    if (targets.isEmpty()) {
      for (String endpoint : flags.endpoints()) {
        targets.add(
            parse(endpoint.replaceFirst("^\\w+://([^/]+).*", "$1"))
                .orElseThrow(() -> new IOException("error parsing endpoint \"" + endpoint + "\"")));
      }
    }
    if (targets.isEmpty()) {
      throw new IOException("no endpoints found");
    }
    ProxyTarget own =
        parse(flags.listenAddress())
            .orElseThrow(
                () ->
                    new IOException("failed to validate listen address: " + flags.listenAddress()));
    InetSocketAddress listen =
        new InetSocketAddress(resolve(own.host(), "listen").getFirst(), own.port());
    for (ProxyTarget target : targets) {
      for (InetAddress address : resolve(target.host(), "endpoint")) {
        if (target.port() == listen.getPort() && reaches(address, listen.getAddress())) {
          throw new IOException(
              "SRV or endpoint (%s->%s:%d) should not resolve to the gateway listen addr (%s)"
                  .formatted(
                      target.address(), address.getHostAddress(), target.port(), own.address()));
        }
      }
    }
    return new GatewayAddresses(listen, List.copyOf(targets));
  }

  private static boolean reaches(InetAddress dialed, InetAddress bound) throws IOException {
    return dialed.equals(bound)
        || dialed.isAnyLocalAddress()
        || (bound.isAnyLocalAddress()
            && (dialed.isLoopbackAddress() || NetworkInterface.getByInetAddress(dialed) != null));
  }

  private static Optional<ProxyTarget> parse(String text) {
    Matcher parts = HOST_PORT.matcher(text);
    if (!parts.matches() || Integer.parseInt(parts.group("port")) > MAX_PORT) {
      return Optional.empty();
    }
    String host = parts.group("v6") == null ? parts.group("host") : parts.group("v6");
    return Optional.of(new ProxyTarget(host, Integer.parseInt(parts.group("port")), 0, 0));
  }

  private static List<InetAddress> resolve(String host, String kind) throws IOException {
    String failure = "failed to resolve %s host: %s".formatted(kind, host);
    if (host.isEmpty()) {
      throw new IOException(failure);
    }
    try {
      return List.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      throw new IOException(failure, e);
    }
  }

  private static List<ProxyTarget> discover(GatewayFlags flags) throws IOException {
    List<String> failures = new ArrayList<>();
    List<ProxyTarget> secure = lookUp("etcd-client-ssl", flags, failures);
    List<ProxyTarget> plain = lookUp("etcd-client", flags, failures);
    if (secure.isEmpty() && plain.isEmpty()) {
      throw new IOException("dns lookup errors: " + String.join(" and ", failures));
    }
    if (flags.insecureDiscovery()) {
      secure.addAll(plain);
    } else {
      if (!flags.trustedCaFile().isEmpty()) {
        var _ = Pem.certificates(Path.of(flags.trustedCaFile()));
      }
      plain.forEach(target -> skip(target, "it has no TLS, and --insecure-discovery is not set"));
      secure.removeIf(target -> !accepts(target));
    }
    LOG.atInfo()
        .addKeyValue("srv-server", flags.srvDomain())
        .addKeyValue("endpoints", secure.stream().map(ProxyTarget::address).toList())
        .log("discovered cluster from SRV");
    return secure;
  }

  private static List<ProxyTarget> lookUp(
      String service, GatewayFlags flags, List<String> failures) {
    String suffix = flags.srvName().isEmpty() ? "" : "-" + flags.srvName();
    String name = "_%s%s._tcp.%s".formatted(service, suffix, flags.srvDomain());
    List<ProxyTarget> targets = new ArrayList<>();
    try {
      for (SrvRecords.Record found : SrvRecords.of(name)) {
        targets.add(
            new ProxyTarget(found.target(), found.port(), found.priority(), found.weight()));
      }
    } catch (IOException e) {
      failures.add("lookup " + name + ": " + e.getMessage());
    }
    return targets;
  }

  /// Like etcd, this only connects. The clients verify the member's certificate themselves.
  private static boolean accepts(ProxyTarget target) {
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(target.host(), target.port()), TcpProxy.DIAL_TIMEOUT_MILLIS);
      return true;
    } catch (IOException e) {
      skip(target, String.valueOf(e.getMessage()));
      return false;
    }
  }

  private static void skip(ProxyTarget target, String reason) {
    LOG.atWarn()
        .addKeyValue("address", target.address())
        .addKeyValue("error", reason)
        .log("failed to validate discovered endpoints");
  }
}
