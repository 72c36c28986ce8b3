package dev.etcdj.server.member;

import dev.etcdj.core.agent.Poller;
import dev.etcdj.server.config.ListenConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.transport.tls.Tls;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A member's TLS for clients and for peers, and the thread that looks whether files have changed.
/// Without an https URL there is neither thread nor anything loaded.
final class Certificates implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Certificates.class);
  private static final Duration BETWEEN_LOOKS = Duration.ofSeconds(1);

  private final Tls clients;
  private final Tls peers;
  private final Poller looking;

  private Certificates(Tls clients, Tls peers) {
    this.clients = clients;
    this.peers = peers;
    this.looking = new Poller("certificates", BETWEEN_LOOKS, this::look);
  }

  /// @throws StartException when a port needs what is not there or cannot be used
  static Certificates load(ServerConfig config, InstantSource clock) throws StartException {
    List<URI> clientUrls = clientUrls(config);
    Certificates loaded =
        new Certificates(
            load(Tls.Kind.CLIENT, config.clients(), clientUrls, config, clock),
            load(Tls.Kind.PEER, config.peers(), config.peers().urls(), config, clock));
    if (Stream.of(clientUrls, config.peers().urls())
        .flatMap(List::stream)
        .anyMatch(Urls::isSecure)) {
      loaded.looking.start();
    }
    return loaded;
  }

  /// Reads what [#load] reads, but creates no certificate for auto TLS.
  static void check(ServerConfig config, InstantSource clock) throws StartException {
    for (Tls.Kind kind : Tls.Kind.values()) {
      ListenConfig port = kind == Tls.Kind.CLIENT ? config.clients() : config.peers();
      List<URI> urls = kind == Tls.Kind.CLIENT ? clientUrls(config) : port.urls();
      boolean selfSigned =
          port.tls().auto() && port.tls().certificate() == null && port.tls().key() == null;
      var _ = load(kind, port, selfSigned ? List.of() : urls, config, clock);
    }
  }

  private static List<URI> clientUrls(ServerConfig config) {
    return Stream.of(config.clients().urls(), config.http().urls(), config.http().metricsUrls())
        .flatMap(List::stream)
        .toList();
  }

  private static Tls load(
      Tls.Kind kind, ListenConfig port, List<URI> urls, ServerConfig config, InstantSource clock)
      throws StartException {
    for (URI url : urls) {
      if (Urls.isSecure(url) && !port.tls().isSet()) {
        throw new StartException(missing(kind, url, config));
      }
      // Nobody is surprised that metrics are read in plain text.
      if (!Urls.isSecure(url) && port.tls().isSet() && !config.http().metricsUrls().contains(url)) {
        LOG.atWarn()
            .addKeyValue(kind == Tls.Kind.CLIENT ? "client-url" : "peer-url", url)
            .log(
                "scheme is http or unix while key and cert files are present; ignoring key and cert"
                    + " files");
      }
    }
    try {
      Tls.check(port.tls());
      if (urls.stream().noneMatch(Urls::isSecure)) {
        return new Tls(kind, port.tls(), clock);
      }
      Tls tls = Tls.of(kind, port.tls(), config.storage().dataDir(), Tls.hosts(urls), clock);
      tls.load();
      return tls;
    } catch (IOException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  private static String missing(Tls.Kind kind, URI url, ServerConfig config) {
    if (kind == Tls.Kind.PEER) {
      return "cannot listen on TLS for %s: KeyFile and CertFile are not presented"
          .formatted(url.getAuthority());
    }
    return config.http().metricsUrls().contains(url)
        ? "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url"
        : "TLS key/cert (--cert-file, --key-file) must be provided for client url %s with HTTPS scheme"
            .formatted(url);
  }

  private Duration look() {
    clients.look();
    peers.look();
    return BETWEEN_LOOKS;
  }

  Tls clients() {
    return clients;
  }

  Tls peers() {
    return peers;
  }

  /// Lets `metrics` tell how long the certificates still hold, and how many are refused.
  void bind(Metrics metrics) {
    clients.onCertificateFailure(metrics.network().certificateFailures.with("client")::increment);
    peers.onCertificateFailure(metrics.network().certificateFailures.with("peer")::increment);
    metrics.beforeScrape(
        () -> {
          clients
              .daysLeft()
              .forEach(
                  (use, days) -> metrics.network().certificateDays.with("client", use).set(days));
          peers
              .daysLeft()
              .forEach(
                  (use, days) -> metrics.network().certificateDays.with("peer", use).set(days));
        });
  }

  @Override
  public void close() {
    looking.close();
  }
}
