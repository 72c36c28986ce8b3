package sample;

import dev.etcdj.client.Client;
import jakarta.enterprise.inject.Disposes;
import jakarta.enterprise.inject.Produces;
import jakarta.inject.Singleton;
import org.eclipse.microprofile.config.inject.ConfigProperty;

class EtcdProducer {
  @Produces
  @Singleton
  Client open(@ConfigProperty(name = "etcd.endpoint") String endpoint) {
    return Client.open(endpoint);
  }

  void close(@Disposes Client client) {
    client.close();
  }
}
