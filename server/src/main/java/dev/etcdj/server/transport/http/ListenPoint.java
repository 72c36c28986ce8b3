package dev.etcdj.server.transport.http;

import dev.etcdj.server.config.Urls;
import io.netty.channel.local.LocalAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// One address to listen on. Two URLs that differ in nothing but whether they ask for TLS are one
/// address, where both are spoken.
///
/// @param name host and port, or the path of a socket file, as configured
/// @param urls the one or two that stand for this address
/// @param shared other processes that ask for it may listen on the port, too; the system divides
///     the connections among them
public record ListenPoint(String name, SocketAddress address, List<URI> urls, boolean shared) {

  /// As the longer form, with ports of their own.
  public static List<ListenPoint> of(List<URI> urls) throws IOException {
    return of(urls, false);
  }

  /// The addresses of `urls`, in their order.
  ///
  /// @throws IOException when a host is not known here
  public static List<ListenPoint> of(List<URI> urls, boolean shared) throws IOException {
    Map<String, List<URI>> byName = new LinkedHashMap<>();
    for (URI url : urls) {
      // Any number of URLs may ask for any free port.
      String key = url.getPort() == 0 && !isFile(url) ? url.toString() : nameOf(url);
      byName.computeIfAbsent(key, _ -> new ArrayList<>()).add(url);
    }
    List<ListenPoint> points = new ArrayList<>();
    for (List<URI> same : byName.values()) {
      URI url = same.getFirst();
      points.add(new ListenPoint(nameOf(url), addressOf(url), List.copyOf(same), shared));
    }
    return points;
  }

  private static boolean isFile(URI url) {
    return url.getScheme().startsWith("unix");
  }

  /// `unix://localhost:1` means a file of the name `localhost:1` in the working directory.
  private static String nameOf(URI url) {
    String authority = url.getRawAuthority() == null ? "" : url.getRawAuthority();
    return isFile(url) ? authority + url.getPath() : authority;
  }

  private static SocketAddress addressOf(URI url) throws IOException {
    if (Urls.isLocal(url)) {
      return new LocalAddress(nameOf(url));
    }
    if (isFile(url)) {
      return UnixDomainSocketAddress.of(nameOf(url));
    }
    String host = url.getHost();
    if (host == null || url.getPort() < 0) {
      throw new IOException("cannot listen on " + url + ": it has no host or port");
    }
    InetSocketAddress address =
        new InetSocketAddress(host.replace("[", "").replace("]", ""), url.getPort());
    if (address.isUnresolved()) {
      throw new IOException("cannot listen on " + url + ": host is not known");
    }
    return address;
  }

  /// Whether some who connect here speak without TLS.
  public boolean takesPlain() {
    return urls.stream().anyMatch(url -> !Urls.isSecure(url));
  }

  /// Whether some who connect here speak TLS.
  public boolean takesTls() {
    return urls.stream().anyMatch(Urls::isSecure);
  }

  /// Finds out whether the address can be listened on, and makes it so: a socket file that nobody
  /// listens on any more is what a killed process has left, and is deleted.
  ///
  /// @throws IOException when somebody else listens there
  public void requireFree() throws IOException {
    if (address instanceof LocalAddress) {
      return; // each embedded member gets a name of its own
    }
    if (!(address instanceof UnixDomainSocketAddress file)) {
      try (ServerSocket socket = new ServerSocket()) {
        socket.setReuseAddress(true);
        if (shared) {
          socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
        }
        socket.bind(address);
      }
      return;
    }
    Path path = file.getPath();
    if (Files.notExists(path)) {
      return;
    }
    try (SocketChannel living = SocketChannel.open(file)) {
      throw new IOException("Address already in use: " + living.getRemoteAddress());
    } catch (java.net.ConnectException nobodyThere) {
      if (Files.isRegularFile(path) || Files.isDirectory(path)) {
        throw new IOException(path + " exists and is not a socket", nobodyThere);
      }
      Files.delete(path);
    }
  }
}
