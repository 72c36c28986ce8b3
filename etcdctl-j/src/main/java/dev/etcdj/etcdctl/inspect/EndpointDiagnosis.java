package dev.etcdj.etcdctl.inspect;

import dev.etcdj.client.transport.Endpoint;
import dev.etcdj.client.transport.TlsOptions;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/// Finds out why an endpoint did not respond, by connecting to it once more. The causes have Go's
/// words where Go has some, because users search for those.
public final class EndpointDiagnosis {
  private static final int MAX_TIMEOUT_MILLIS = 5000;

  /// The client's preface of HTTP/2 with an empty SETTINGS frame (RFC 9113 §3.4).
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

  private static final int FRAME_TYPE_OFFSET = 3;
  private static final int SETTINGS = 4;
  private static final Pattern ALERT = Pattern.compile("Received fatal alert: (\\w+)");

  private EndpointDiagnosis() {}

  /// The cause in a few words; empty when a connection works now.
  ///
  /// @param tls the options of the command line; null: it has none
  /// @param dialTimeout for each step, up to five seconds
  public static Optional<String> of(String text, @Nullable TlsOptions tls, Duration dialTimeout) {
    int millis =
        dialTimeout.isPositive()
            ? Math.clamp(dialTimeout.toMillis(), 1, MAX_TIMEOUT_MILLIS)
            : MAX_TIMEOUT_MILLIS;
    Endpoint endpoint = Endpoint.parse(text);
    boolean secure =
        endpoint.tls() == Endpoint.Tls.ON || (endpoint.tls() == Endpoint.Tls.UNSAID && tls != null);
    Socket socket;
    try {
      socket = connect(endpoint, millis);
    } catch (IOException e) {
      return Optional.of(dialFailure(endpoint, e));
    }
    try (socket) {
      exchangePrefaces(
          secure ? handshake(socket, endpoint, tls == null ? TlsOptions.SYSTEM : tls) : socket);
      return Optional.empty();
    } catch (SocketTimeoutException e) {
      return Optional.of("the server accepts the connection, but does not respond");
    } catch (IOException e) {
      if (secure) {
        return Optional.of(
            works(endpoint, false, millis) ? "the server does not use TLS" : handshakeFailure(e));
      }
      return Optional.of(
          works(endpoint, true, millis)
              ? "the server requires TLS: use an https:// or unixs:// endpoint"
              : "error reading server preface: " + cause(e));
    }
  }

  private static Socket connect(Endpoint endpoint, int millis) throws IOException {
    Socket socket = endpoint.connect(millis);
    socket.setSoTimeout(millis);
    return socket;
  }

  private static String dialFailure(Endpoint endpoint, IOException failure) {
    if (failure instanceof UnknownHostException) {
      return "dial tcp: lookup " + endpoint.host() + ": no such host";
    }
    String target =
        endpoint.socketFile().map(file -> "unix " + file).orElse("tcp " + endpoint.authority());
    boolean timeout = failure instanceof SocketTimeoutException;
    return "dial " + target + ": " + (timeout ? "i/o timeout" : "connect: " + cause(failure));
  }

  /// The JDK does not read the server's alert once one of its own writes has failed.
  private static String handshakeFailure(IOException failure) {
    String cause = cause(failure);
    boolean closed = cause.startsWith("broken pipe") || cause.startsWith("connection reset");
    return "authentication handshake failed: "
        + cause
        + (closed ? " (the server may have rejected the client certificate)" : "");
  }

  /// Whether the server speaks TLS, or else plain HTTP/2. A server that sends a certificate speaks
  /// TLS, whatever it then thinks of this client.
  private static boolean works(Endpoint endpoint, boolean secure, int millis) {
    try (Socket socket = connect(endpoint, millis)) {
      if (secure) {
        handshake(socket, endpoint, TlsOptions.SYSTEM);
      } else {
        exchangePrefaces(socket);
      }
      return true;
    } catch (IOException e) {
      return secure
          && (e.getCause() instanceof CertificateException
              || ALERT.matcher(String.valueOf(e.getMessage())).find());
    }
  }

  /// With TLS 1.3, a client learns only by this read that its certificate was rejected.
  private static void exchangePrefaces(Socket socket) throws IOException {
    try {
      socket.getOutputStream().write(PREFACE.getBytes(StandardCharsets.US_ASCII));
    } catch (IOException closed) {
      // The server may have sent an alert before it closed the connection.
      var _ = socket.getInputStream().read();
      throw closed;
    }
    byte[] start = socket.getInputStream().readNBytes(FRAME_TYPE_OFFSET + 1);
    if (start.length <= FRAME_TYPE_OFFSET) {
      throw new EOFException();
    }
    if (start[FRAME_TYPE_OFFSET] != SETTINGS) {
      throw new IOException("the server does not speak HTTP/2");
    }
  }

  private static Socket handshake(Socket socket, Endpoint endpoint, TlsOptions tls)
      throws IOException {
    SSLSocket secure =
        (SSLSocket) tls.sockets().createSocket(socket, endpoint.host(), endpoint.port(), false);
    SSLParameters parameters = secure.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2"});
    if (!tls.skipVerify()) {
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
    }
    secure.setSSLParameters(parameters);
    secure.startHandshake();
    return secure;
  }

  /// The message of the innermost cause: the outer ones repeat it with the names of their classes.
  static String cause(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String message = root.getMessage();
    if (root instanceof EOFException || message == null || message.isEmpty()) {
      return "EOF";
    }
    Matcher alert = ALERT.matcher(message);
    if (alert.find()) {
      return "remote error: tls: " + alert.group(1).replace('_', ' ');
    }
    return message.matches("(?s)[A-Z][a-z].*")
        ? Character.toLowerCase(message.charAt(0)) + message.substring(1)
        : message;
  }
}
