package dev.etcdj.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;

/// A local address that drops connection attempts, as a firewall does. It is a listener whose
/// backlog is full.
public final class BlackHole implements AutoCloseable {
  private final ServerSocket listener;
  private final List<Socket> backlog = new ArrayList<>();

  /// @param port 0 for any free one
  public BlackHole(String address, int port) throws IOException {
    listener = new ServerSocket(port, 1, InetAddress.ofLiteral(address));
    while (true) {
      // A default socket first looks for a proxy, and can time out before it tries to connect.
      backlog.add(new Socket(Proxy.NO_PROXY));
      try {
        backlog.getLast().connect(listener.getLocalSocketAddress(), 50);
      } catch (SocketTimeoutException full) {
        return;
      }
    }
  }

  /// The address as an HTTP URL.
  public String url() {
    return "http://" + listener.getInetAddress().getHostAddress() + ":" + listener.getLocalPort();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Socket socket : backlog) {
      socket.close();
    }
  }
}
