package dev.etcdj.etcdctl.inspect;

import dev.etcdj.client.transport.TlsOptions;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/// Fetches what members serve beside the API, with the certificates of the API's connections.
/// Thread: safe.
public final class MetricsClient {
  private final TlsOptions tls;

  /// Kept, because connections are used again only by the factory that has made them.
  private @Nullable SSLSocketFactory sockets;

  /// @param tls null: the system's CAs, where a URL asks for TLS
  public MetricsClient(@Nullable TlsOptions tls) {
    this.tls = tls == null ? TlsOptions.SYSTEM : tls;
  }

  /// The page at `url`.
  ///
  /// @param timeout for the connection, and for each wait for bytes; zero: none
  /// @throws IOException when there is none
  public String text(String url, Duration timeout) throws IOException {
    try (InputStream body = open(url, timeout).getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /// The certificate of the server at `url`; empty without TLS.
  Optional<X509Certificate> certificate(String url, Duration timeout) throws IOException {
    if (!(open(url, timeout) instanceof HttpsURLConnection https)) {
      return Optional.empty();
    }
    try {
      https.connect();
      return Optional.of((X509Certificate) https.getServerCertificates()[0]);
    } finally {
      https.disconnect();
    }
  }

  private HttpURLConnection open(String url, Duration timeout) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
    connection.setConnectTimeout(Math.toIntExact(timeout.toMillis()));
    connection.setReadTimeout(Math.toIntExact(timeout.toMillis()));
    if (connection instanceof HttpsURLConnection https) {
      https.setSSLSocketFactory(sockets(tls));
      if (tls.skipVerify()) {
        https.setHostnameVerifier((host, peer) -> true);
      }
    }
    return connection;
  }

  private synchronized SSLSocketFactory sockets(TlsOptions options) throws IOException {
    SSLSocketFactory known = sockets;
    if (known == null) {
      known = options.sockets();
      sockets = known;
    }
    return known;
  }
}
