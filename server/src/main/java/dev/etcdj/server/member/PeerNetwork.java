package dev.etcdj.server.member;

import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.peer.Dialer;
import dev.etcdj.server.transport.peer.PeerTimeouts;
import java.time.InstantSource;

/// The certificates, the event loop and the dialer with which a member reaches its peers. They
/// exist before the storage, because a member without data must ask its peers in order to open it.
final class PeerNetwork implements AutoCloseable {
  final Certificates certificates;
  final EventLoops loops;
  final Dialer dialer;

  /// @throws StartException if the certificates cannot be used
  PeerNetwork(ServerConfig config) throws StartException {
    this.certificates = Certificates.load(config, InstantSource.system());
    this.loops = new EventLoops("peer", 1, config.peers().isLocal());
    this.dialer = dialer(config, loops, certificates);
  }

  static Dialer dialer(ServerConfig config, EventLoops loops, Certificates certificates) {
    return new Dialer(
        loops,
        certificates.peers(),
        PeerTimeouts.of(config.timing()),
        config.features().has(Feature.SET_MEMBER_LOCAL_ADDR)
            ? config.identity().outwardAddress()
            : null);
  }

  @Override
  public void close() {
    loops.close();
    certificates.close();
  }
}
