package sample;

import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdServer;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import java.util.Map;

public class EtcdResource implements QuarkusTestResourceLifecycleManager {
  private EtcdServer server;

  @Override
  public Map<String, String> start() {
    try {
      server = EtcdServer.builder().start();
    } catch (StartException e) {
      throw new IllegalStateException(e);
    }
    return Map.of("etcd.endpoint", server.endpoint());
  }

  @Override
  public void stop() {
    server.close();
  }
}
