package dev.etcdj.server.member;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.transport.http.BoundSocket;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;

/// The sockets of the client URLs, and their event loops. As in etcd, they are bound before the
/// member waits for any other, because a TCP probe of this member may decide whether the others are
/// started. The starting thread binds them, and [ClientListener] then serves and closes them.
final class ClientSockets implements AutoCloseable {
  private static final int MAX_LOOPS = 8;

  final EventLoops loops;

  /// Of `--listen-client-urls`.
  final List<BoundSocket> grpc = new ArrayList<>();

  /// Of `--listen-client-http-urls`.
  final List<BoundSocket> http = new ArrayList<>();

  private final ServerConfig config;
  private boolean bound;

  ClientSockets(ServerConfig config) {
    this.config = config;
    this.loops =
        new EventLoops(
            "rpc",
            Math.min(MAX_LOOPS, Runtime.getRuntime().availableProcessors()),
            config.clients().isLocal());
  }

  /// A second call does nothing.
  void bind() throws StartException {
    if (!bound) {
      bound = true;
      bind(config.clients().urls(), grpc);
      bind(config.http().urls(), http);
    }
  }

  private void bind(List<URI> urls, List<BoundSocket> into) throws StartException {
    try {
      for (ListenPoint point : ListenPoint.of(urls, config.clients().sharedPorts())) {
        into.add(BoundSocket.bind(loops, point));
      }
    } catch (IOException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  /// Closes the sockets, so that the clients that wait for them try another member.
  void unbind() {
    grpc.forEach(BoundSocket::close);
    http.forEach(BoundSocket::close);
  }

  @Override
  public void close() {
    unbind();
    loops.close();
  }
}
