package dev.etcdj.client.transport;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Optional;

/// One member's client address.
///
/// @param text the original text, for error messages
/// @param host name or literal address, IPv6 without brackets; for a Unix domain socket, the name
///     that a server's certificate must have: the file's name without a `:port`
/// @param port 0..65535
/// @param tls whether the scheme asks for TLS; a bare `host:port` leaves it to the configuration
/// Thread: immutable.
public record Endpoint(String text, String host, int port, Tls tls) {
  /// What an endpoint's scheme says about TLS.
  public enum Tls {
    UNSAID,
    OFF,
    ON
  }

  private static final int DEFAULT_PORT = 2379;

  /// Parses `host:port`, `:port`, `http://…`, `https://…`, `unix://file` or `unixs://file` (the
  /// last two also without the slashes); leading and trailing whitespace is ignored.
  ///
  /// @throws IllegalArgumentException with one line that names the endpoint
  public static Endpoint parse(String given) {
    String text = given.strip();
    Optional<String> file = socketFile(text);
    if (file.isPresent()) {
      return ofSocketFile(text, file.get());
    }
    Tls tls = Tls.UNSAID;
    String rest = text;
    int scheme = text.indexOf("://");
    if (scheme >= 0) {
      tls =
          switch (text.substring(0, scheme)) {
            case "http" -> Tls.OFF;
            case "https" -> Tls.ON;
            default -> throw new IllegalArgumentException("unsupported scheme in endpoint " + text);
          };
      rest = text.substring(scheme + 3);
    }
    int slash = rest.indexOf('/');
    if (slash >= 0) {
      rest = rest.substring(0, slash);
    }
    int colon = rest.lastIndexOf(':');
    boolean bare = colon < 0 || rest.indexOf(']') > colon;
    String host = bare ? rest : rest.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    }
    if (colon == 0) {
      host = "127.0.0.1"; // as in Go, a port alone is on this machine
    } else if (host.isEmpty()) {
      throw new IllegalArgumentException("no host in endpoint \"" + text + "\"");
    }
    return new Endpoint(text, host, bare ? DEFAULT_PORT : port(rest, colon, text), tls);
  }

  private static Endpoint ofSocketFile(String text, String file) {
    String name = file.substring(file.lastIndexOf('/') + 1);
    if (name.isEmpty()) {
      throw new IllegalArgumentException("no socket file in endpoint " + text);
    }
    int colon = name.lastIndexOf(':');
    return new Endpoint(
        text,
        colon > 0 ? name.substring(0, colon) : name,
        DEFAULT_PORT,
        text.startsWith("unixs:") ? Tls.ON : Tls.UNSAID);
  }

  private static Optional<String> socketFile(String text) {
    if (!text.startsWith("unix:") && !text.startsWith("unixs:")) {
      return Optional.empty();
    }
    String rest = text.substring(text.indexOf(':') + 1);
    if (rest.matches("[0-9]+")) {
      return Optional.empty(); // a host called unix, and its port
    }
    return Optional.of(rest.startsWith("//") ? rest.substring(2) : rest);
  }

  /// Returns the path of the Unix domain socket; empty for a TCP endpoint.
  public Optional<String> socketFile() {
    return socketFile(text);
  }

  private static int port(String rest, int colon, String text) {
    try {
      int port = Integer.parseInt(rest.substring(colon + 1));
      if (port >= 0 && port <= 65535) {
        return port;
      }
    } catch (NumberFormatException e) {
      // Falls through to the one message for a bad port.
    }
    throw new IllegalArgumentException("bad port in endpoint " + text);
  }

  /// Host and port as HTTP/2's `:authority`.
  public String authority() {
    if (socketFile().isPresent()) {
      return host.replaceAll("[^A-Za-z0-9._-]", "-"); // a file's name may have any character
    }
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }

  /// Returns whether the endpoint needs no lookup in DNS.
  public boolean isLiteral() {
    return socketFile().isPresent() || NetUtil.createByteArrayFromIpAddressString(host) != null;
  }

  /// Whether `host` is the name of SRV records.
  public boolean isSrv() {
    return socketFile().isEmpty() && host.startsWith("_") && host.contains("._tcp.");
  }

  /// Resolves the name. Blocks when `host` is a name.
  public InetSocketAddress address() {
    return new InetSocketAddress(host, port);
  }

  /// Opens a socket to this endpoint, without TLS; the caller closes it. Blocks.
  ///
  /// @param timeoutMillis for each address of a name, which are tried in order; 0: no limit
  /// @throws IOException the failure of the first address, when none accepts the connection
  public Socket connect(int timeoutMillis) throws IOException {
    Optional<String> file = socketFile();
    if (file.isPresent()) {
      return UnixSocket.connectTo(file.get());
    }
    IOException first = null;
    for (InetAddress address : InetAddress.getAllByName(host)) {
      Socket socket = new Socket();
      try {
        socket.connect(new InetSocketAddress(address, port), timeoutMillis);
        socket.setTcpNoDelay(true);
        return socket;
      } catch (IOException e) {
        socket.close();
        first = first == null ? e : first;
      }
    }
    throw first == null ? new UnknownHostException(host) : first;
  }
}
