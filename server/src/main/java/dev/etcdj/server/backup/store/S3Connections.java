package dev.etcdj.server.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.x509.ChainTrustManager;
import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.DiallingProvider;
import dev.etcdj.proto.x509.Pem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;

/// Sends the AWS SDK's requests with the CAs and the proxy that the environment names. Thread-safe.
final class S3Connections implements SdkHttpClient {
  /// Where it is bound, it runs when half of a request's body has been sent.
  static final ScopedValue<Runnable> HALFWAY = ScopedValue.newInstance();

  private static final int CONNECT_TIMEOUT_MILLIS = 3_000;
  private static final int READ_TIMEOUT_MILLIS = 15_000;

  private final SdkHttpClient http = UrlConnectionHttpClient.create(this::connect);
  private final ProxyVariables proxies;
  private final String caBundle;

  // The JDK keeps a connection alive only for the same authenticator and the same factory.
  private final Map<String, Authenticator> authenticators = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private @Nullable SSLSocketFactory sockets;

  @GuardedBy("this")
  private @Nullable FileTime caBundleModified;

  S3Connections(Map<String, String> environment) {
    this.proxies = new ProxyVariables(environment);
    this.caBundle = environment.getOrDefault("AWS_CA_BUNDLE", "");
  }

  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    ContentStreamProvider body = request.contentStreamProvider().orElse(null);
    if (body == null || !HALFWAY.isBound()) {
      return http.prepareRequest(request);
    }
    Runnable halfway = HALFWAY.get();
    return http.prepareRequest(
        HttpExecuteRequest.builder()
            .request(request.httpRequest())
            .contentStreamProvider(() -> pausing(body, halfway))
            .build());
  }

  private static InputStream pausing(ContentStreamProvider body, Runnable halfway) {
    try (InputStream in = body.newStream()) {
      byte[] all = in.readAllBytes();
      int half = all.length / 2;
      InputStream first =
          new ByteArrayInputStream(all, 0, half) {
            // The sequence closes a stream when it goes on to the next one.
            @Override
            public void close() {
              halfway.run();
            }
          };
      return new SequenceInputStream(first, new ByteArrayInputStream(all, half, all.length - half));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private HttpURLConnection connect(URI target) {
    try {
      HttpURLConnection connection = open(target);
      if (connection instanceof HttpsURLConnection tls) {
        tls.setSSLSocketFactory(sockets());
      }
      connection.setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
      connection.setReadTimeout(READ_TIMEOUT_MILLIS);
      return connection;
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  private HttpURLConnection open(URI target) throws IOException {
    if (!proxies.isSetFor(target)) {
      // The JVM's properties, such as https.proxyHost, apply.
      return (HttpURLConnection) target.toURL().openConnection();
    }
    ProxyVariables.Server proxy = proxies.proxyFor(target);
    if (proxy == null) {
      return (HttpURLConnection) target.toURL().openConnection(Proxy.NO_PROXY);
    }
    Proxy route =
        new Proxy(
            proxy.isSocks() ? Proxy.Type.SOCKS : Proxy.Type.HTTP,
            InetSocketAddress.createUnresolved(proxy.host(), proxy.port()));
    HttpURLConnection connection = (HttpURLConnection) target.toURL().openConnection(route);
    String credentials = proxy.credentials();
    if (credentials != null && connection instanceof HttpsURLConnection) {
      // A header would go through the tunnel to the store.
      connection.setAuthenticator(authenticators.computeIfAbsent(credentials, ProxyLogin::new));
    } else if (credentials != null) {
      // An upload cannot be repeated after the proxy has asked for the password.
      String basic = credentials.contains(":") ? credentials : credentials + ":";
      connection.setRequestProperty(
          "Proxy-Authorization",
          "Basic " + Base64.getEncoder().encodeToString(basic.getBytes(UTF_8)));
    }
    return connection;
  }

  /// Returns a text such as ` through the proxy host:3128` for an error message, or an empty one.
  String route(URI target) {
    try {
      ProxyVariables.Server proxy = proxies.proxyFor(target);
      return proxy == null ? "" : " through the proxy " + proxy;
    } catch (IOException _) {
      return "";
    }
  }

  private static final class ProxyLogin extends Authenticator {
    private final String[] userAndPassword;

    ProxyLogin(String credentials) {
      this.userAndPassword =
          (credentials.contains(":") ? credentials : credentials + ":").split(":", 2);
    }

    @Override
    protected @Nullable PasswordAuthentication getPasswordAuthentication() {
      return getRequestorType() == RequestorType.PROXY
          ? new PasswordAuthentication(userAndPassword[0], userAndPassword[1].toCharArray())
          : null;
    }
  }

  /// `AWS_CA_BUNDLE` replaces the system's CAs, and is read again when it changes.
  private synchronized SSLSocketFactory sockets() throws IOException {
    try {
      FileTime modified = caBundle.isEmpty() ? null : Files.getLastModifiedTime(Path.of(caBundle));
      if (sockets == null || (modified != null && !modified.equals(caBundleModified))) {
        InstantSource clock = InstantSource.system();
        ChainVerifier verifier =
            caBundle.isEmpty()
                ? ChainVerifier.trustingSystem(clock)
                : ChainVerifier.trusting(Pem.certificates(Path.of(caBundle)), clock);
        sockets = DiallingProvider.sockets(null, new ChainTrustManager(verifier));
        caBundleModified = modified;
      }
      return sockets;
    } catch (IOException e) {
      throw new IOException("cannot read AWS_CA_BUNDLE: " + e, e);
    }
  }

  @Override
  public String clientName() {
    return http.clientName();
  }

  @Override
  public void close() {
    http.close();
  }
}
