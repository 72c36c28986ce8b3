package dev.etcdj.etcdctl.inspect;

import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Transport;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.Endpoint;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Keeps one connection to each endpoint, so that a view that refreshes makes no handshakes.
///
/// It uses the client's transport directly, because the messages of `etcdjpb.Inspect` are not part
/// of the client's stable API.
///
/// Thread: safe.
final class Connector implements AutoCloseable {
  private final ClientConfig config;
  private final Duration timeout;
  private final Runnable login;
  private final MetricsClient http;
  private final Map<String, Transport> transports = new HashMap<>();

  /// @param timeout of each call
  /// @param login renews the token that `config` supplies
  Connector(ClientConfig config, Duration timeout, Runnable login) {
    this.config = config;
    this.timeout = timeout;
    this.login = login;
    this.http = new MetricsClient(config.tls());
  }

  /// @throws IllegalArgumentException for a malformed endpoint
  synchronized Calls calls(String endpoint) {
    Transport.Options options =
        new Transport.Options(
            config.connectTimeout(),
            config.pings(),
            config.limits(),
            config.tls(),
            config.tokens(),
            config.observers());
    return transports
        .computeIfAbsent(endpoint, _ -> Transport.open(List.of(endpoint), options))
        .calls(new CallSettings(timeout, false))
        .through(inspecting());
  }

  /// Asks the member to leave a call out of its rankings, where it would hide the real clients.
  private static ClientInterceptor inspecting() {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("etcdj-inspect", Metadata.ASCII_STRING_MARSHALLER), "true");
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  Duration timeout() {
    return timeout;
  }

  void logInAgain() {
    login.run();
  }

  /// Fetches `/metrics` over HTTP.
  String metrics(String endpoint) throws IOException {
    return http.text(url(endpoint, "/metrics"), timeout);
  }

  /// Returns the certificate of the server; empty without TLS.
  Optional<X509Certificate> certificate(String endpoint) throws IOException {
    return http.certificate(url(endpoint, "/version"), timeout);
  }

  private String url(String text, String path) throws IOException {
    Endpoint endpoint = Endpoint.parse(text);
    if (endpoint.socketFile().isPresent()) {
      throw new IOException("they are not read from a Unix domain socket");
    }
    boolean secure =
        endpoint.tls() == Endpoint.Tls.ON
            || (endpoint.tls() == Endpoint.Tls.UNSAID && config.tls() != null);
    return (secure ? "https://" : "http://") + endpoint.authority() + path;
  }

  @Override
  public synchronized void close() {
    transports.values().forEach(Transport::close);
  }
}
