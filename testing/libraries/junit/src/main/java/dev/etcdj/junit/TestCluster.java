package dev.etcdj.junit;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.MovableClock;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;

/// What tests share: members, their clock and a client.
@SuppressWarnings("deprecation") // JUnit before 5.13 does not close an AutoCloseable in a store
record TestCluster(EtcdCluster members, MovableClock clock, Client client)
    implements AutoCloseable, ExtensionContext.Store.CloseableResource {

  /// @throws ParameterResolutionException when it does not start
  static TestCluster start(int size) {
    MovableClock clock = new MovableClock();
    try {
      EtcdCluster members = EtcdServer.builder().clock(clock).startCluster(size);
      // It connects when it is used.
      ClientConfig config = ClientConfig.builder().endpoints(members.endpoints()).build();
      return new TestCluster(members, clock, Client.open(config));
    } catch (StartException e) {
      throw new ParameterResolutionException("@EmbeddedEtcd: " + e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    client.close();
    members.close();
  }
}
