package dev.etcdj.server.member;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.transport.http.ListenPoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Checks every address that a member will listen on, before it stores anything. A data directory
/// records the member's peer URL, so a directory left by a failed start would keep the URL that the
/// operator then corrects.
final class ListenAddresses {
  private ListenAddresses() {}

  /// @throws StartException when an address is in use
  static void requireFree(ServerConfig config) throws StartException {
    for (ListenPoint point : points(config)) {
      try {
        point.requireFree();
      } catch (IOException e) {
        throw new StartException(failure(point, reason(e)), e);
      }
    }
  }

  /// Takes none of the ports, so it may run beside a member that uses them.
  ///
  /// @throws StartException when an address is given for two listeners, or is not one of this
  ///     machine
  static void requireUsable(ServerConfig config) throws StartException {
    List<ListenPoint> checked = new ArrayList<>();
    for (ListenPoint point : points(config)) {
      if (checked.stream().anyMatch(other -> collide(point, other))) {
        throw new StartException(failure(point, "address already in use"));
      }
      if (point.address() instanceof InetSocketAddress address) {
        try (Socket socket = new Socket()) {
          socket.bind(new InetSocketAddress(address.getAddress(), 0));
        } catch (IOException e) {
          throw new StartException(failure(point, reason(e)), e);
        }
      }
      checked.add(point);
    }
  }

  private static List<ListenPoint> points(ServerConfig config) throws StartException {
    boolean shared = config.clients().sharedPorts();
    try {
      List<ListenPoint> points =
          new ArrayList<>(ListenPoint.of(config.peers().urls(), config.peers().sharedPorts()));
      points.addAll(ListenPoint.of(config.clients().urls(), shared));
      points.addAll(ListenPoint.of(config.http().urls(), shared));
      points.addAll(ListenPoint.of(config.http().metricsUrls(), shared));
      return points;
    } catch (IOException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  private static boolean collide(ListenPoint one, ListenPoint other) {
    if (one.address() instanceof InetSocketAddress a
        && other.address() instanceof InetSocketAddress b) {
      boolean sameHost =
          a.getAddress().equals(b.getAddress())
              || a.getAddress().isAnyLocalAddress()
              || b.getAddress().isAnyLocalAddress();
      boolean samePort = a.getPort() != 0 && a.getPort() == b.getPort();
      return sameHost && samePort && !(one.shared() && other.shared());
    }
    return one.address().equals(other.address());
  }

  private static String failure(ListenPoint point, String reason) {
    String network = point.address() instanceof InetSocketAddress ? "tcp" : "unix";
    return "listen %s %s: bind: %s".formatted(network, point.name(), reason);
  }

  /// The system's text in lower case, as etcd prints it.
  private static String reason(IOException e) {
    String text = String.valueOf(e.getMessage());
    return text.contains("in use") ? "address already in use" : text.toLowerCase(Locale.ROOT);
  }
}
