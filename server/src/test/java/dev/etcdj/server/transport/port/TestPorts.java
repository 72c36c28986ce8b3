package dev.etcdj.server.transport.port;

import dev.etcdj.server.transport.http.BoundSocket;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.tls.Tls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Binds the addresses and serves a client port on them, which a member does in two steps.
final class TestPorts {
  private TestPorts() {}

  static ClientPort open(
      EventLoops loops,
      List<ListenPoint> points,
      Tls tls,
      ClientPort.Served served,
      ClientPort.Limits limits)
      throws IOException {
    List<BoundSocket> sockets = new ArrayList<>();
    try {
      for (ListenPoint point : points) {
        sockets.add(BoundSocket.bind(loops, point));
      }
      return ClientPort.serve(loops, sockets, tls, served, limits);
    } catch (IOException failure) {
      sockets.forEach(BoundSocket::close);
      throw failure;
    }
  }
}
