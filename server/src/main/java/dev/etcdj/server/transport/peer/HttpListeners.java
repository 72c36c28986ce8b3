package dev.etcdj.server.transport.peer;

import dev.etcdj.server.transport.http.BoundSocket;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Listener;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.tls.Tls;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;

/// The sockets of one port that serves HTTP/1.1, with TLS where a URL asks for it.
public final class HttpListeners implements AutoCloseable {
  private static final int STARTING_CONNECTIONS = 128;
  private static final long STARTING_READ_TIMEOUT_NANOS = 5_000_000_000L;

  private final List<Listener> listeners = new ArrayList<>();

  private HttpListeners() {}

  /// @throws IOException when one point cannot be listened on; then none is
  static HttpListeners open(
      EventLoops loops,
      List<ListenPoint> points,
      Tls tls,
      ConnectionLimit limit,
      HttpServerOptions options)
      throws IOException {
    HttpListeners opened = new HttpListeners();
    try {
      for (ListenPoint point : points) {
        opened.listeners.add(
            Listener.openHttp(loops, BoundSocket.bind(loops, point), limit, tls, options));
      }
    } catch (IOException | RuntimeException failure) {
      opened.close();
      throw failure;
    }
    return opened;
  }

  /// Opens a port of a member that has no storage yet.
  ///
  /// @param name of the port, for the log
  /// @throws IOException when one point cannot be listened on; then none is
  public static HttpListeners whileStarting(
      String name, EventLoops loops, List<ListenPoint> points, Tls tls, Router routes)
      throws IOException {
    ConnectionLimit limit = new ConnectionLimit(name, STARTING_CONNECTIONS, ConnectionCounts.NONE);
    return open(
        loops, points, tls, limit, new HttpServerOptions(routes, STARTING_READ_TIMEOUT_NANOS));
  }

  /// The addresses in the order of the points, with real ports in place of port 0.
  List<SocketAddress> addresses() {
    return listeners.stream().map(Listener::address).toList();
  }

  /// Stops listening and closes all accepted connections.
  @Override
  public void close() {
    listeners.forEach(Listener::close);
  }
}
