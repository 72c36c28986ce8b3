package dev.etcdj.server.cluster.join;

import dev.etcdj.server.config.ListenConfig;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.peer.HttpListeners;
import dev.etcdj.server.transport.tls.Tls;
import java.io.IOException;
import java.util.function.LongSupplier;

/// The peer port of a member that does not run yet, on which it can receive a copy of a store.
///
/// @param tickets must be unpredictable, because whoever knows a ticket can send the copy
public record RefetchPort(ListenConfig config, EventLoops loops, Tls tls, LongSupplier tickets) {
  HttpListeners open(Router routes) throws IOException {
    return HttpListeners.whileStarting(
        "peer", loops, ListenPoint.of(config.urls(), config.sharedPorts()), tls, routes);
  }
}
