package dev.etcdj.server.transport.http;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.etcdj.proto.text.TextFiles;
import dev.etcdj.proto.x509.ChainTrustManager;
import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.DiallingProvider;
import dev.etcdj.proto.x509.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/// Reads `--auto-join-size-url`: a file that holds a number, or the `scale` subresource of a
/// Kubernetes StatefulSet. The token and the CA are read each time, because they are rotated.
/// Thread-safe.
public final class SizeUrl {
  /// For connecting and for reading. Both fit into the 10 s that a stopping member waits.
  private static final int TIMEOUT_MILLIS = 4_000;
  private static final int MAX_BYTES = 64 << 10;

  private final URI url;
  private final @Nullable Path credentials;
  private final InstantSource clock;

  // Guarded by this. A connection is kept alive only for the same factory.
  private byte[] ca = new byte[0];
  private @Nullable SSLSocketFactory sockets;

  /// @param credentials the directory with `token` and `ca.crt`; null for a file URL
  public SizeUrl(URI url, @Nullable Path credentials, InstantSource clock) {
    this.url = url;
    this.credentials = credentials;
    this.clock = clock;
  }

  /// Blocks.
  ///
  /// @return at least 0
  /// @throws IOException if the URL cannot be read, or holds no size
  public int read() throws IOException {
    try (InputStream in =
        credentials == null ? Files.newInputStream(Path.of(url.getPath())) : get(credentials)) {
      return parse(TextFiles.decode(in.readNBytes(MAX_BYTES)));
    }
  }

  private static int parse(String text) throws IOException {
    try {
      JsonElement json = JsonParser.parseString(text);
      if (json.isJsonObject()) {
        json = json.getAsJsonObject().getAsJsonObject("spec").get("replicas");
      }
      // Kubernetes omits a count of 0.
      int size = json == null ? 0 : Integer.parseInt(json.getAsString());
      if (size >= 0) {
        return size;
      }
    } catch (RuntimeException malformed) {
      throw new IOException("expected a number or a Scale object", malformed);
    }
    throw new IOException("the size is negative");
  }

  private InputStream get(Path directory) throws IOException {
    String token = TextFiles.decode(Files.readAllBytes(directory.resolve("token"))).strip();
    if (!token.matches("\\p{Graph}+")) {
      // The JDK's message for an invalid header would put the token into the log.
      throw new IOException(directory.resolve("token") + " holds no token");
    }
    HttpsURLConnection connection = (HttpsURLConnection) url.toURL().openConnection(Proxy.NO_PROXY);
    connection.setSSLSocketFactory(sockets(directory.resolve("ca.crt")));
    connection.setConnectTimeout(TIMEOUT_MILLIS);
    connection.setReadTimeout(TIMEOUT_MILLIS);
    connection.setInstanceFollowRedirects(false);
    connection.setRequestProperty("Accept", "application/json");
    connection.setRequestProperty("Authorization", "Bearer " + token);
    int status = connection.getResponseCode();
    if (status != 200) {
      connection.disconnect();
      throw new IOException("the server responded with status " + status);
    }
    return connection.getInputStream();
  }

  private synchronized SSLSocketFactory sockets(Path caFile) throws IOException {
    byte[] current = Files.readAllBytes(caFile);
    if (sockets == null || !Arrays.equals(current, ca)) {
      var trust = new ChainTrustManager(ChainVerifier.trusting(Pem.certificates(caFile), clock));
      sockets = DiallingProvider.sockets(null, trust);
      ca = current;
    }
    return sockets;
  }
}
