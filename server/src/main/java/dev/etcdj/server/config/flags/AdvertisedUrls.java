package dev.etcdj.server.config.flags;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.config.flags.Setting.Given;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A member that listens on all addresses and is not told which to advertise would send the others
/// to localhost. As etcd does, it then advertises the address by which it would leave this machine.
final class AdvertisedUrls {
  private static final Logger LOG = LoggerFactory.getLogger(AdvertisedUrls.class);

  private AdvertisedUrls() {}

  /// @param given the last value of each flag
  static void complete(Map<String, Given<?>> given, ServerConfig.Builder settings) {
    from(given, "listen-peer-urls", "initial-advertise-peer-urls")
        .ifPresent(urls -> settings.identity(identity -> identity.advertisePeerUrls(urls)));
    from(given, "listen-client-urls", "advertise-client-urls")
        .ifPresent(urls -> settings.identity(identity -> identity.advertiseClientUrls(urls)));
  }

  private static Optional<List<URI>> from(
      Map<String, Given<?>> given, String listening, String advertised) {
    Given<?> told = given.get(advertised);
    Given<?> listen = given.get(listening);
    if (listen == null || (told != null && told.isChange())) {
      return Optional.empty();
    }
    return ValueType.URLS.parser().apply(listen.text()).stream()
        .filter(url -> Urls.host(url).equals("0.0.0.0"))
        .findFirst()
        .flatMap(AdvertisedUrls::reachable);
  }

  private static Optional<List<URI>> reachable(URI url) {
    // Connecting a datagram socket sends nothing: it only looks for the way.
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(InetAddress.ofLiteral("198.51.100.1"), 9));
      String host = socket.getLocalAddress().getHostAddress();
      LOG.atInfo().addKeyValue("host", host).log("detected default host for advertise");
      return Optional.of(
          List.of(URI.create(url.getScheme() + "://" + host + ":" + Urls.port(url, 0))));
    } catch (IOException | java.io.UncheckedIOException noWay) {
      return Optional.empty();
    }
  }
}
