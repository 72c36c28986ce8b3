package sample;

import dev.etcdj.client.Client;
import dev.etcdj.junit.EmbeddedEtcd;
import dev.etcdj.server.embed.EtcdServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GreetingTest {
  @Test
  @EmbeddedEtcd
  void isKept(Client client) {
    new Greeting(client).set("hello");
    Assertions.assertEquals("hello", new Greeting(client).get());
  }

  @Test
  void survivesARestartOnDisk(@TempDir Path folder) throws Exception {
    try (EtcdServer server = EtcdServer.builder().dataDir(folder).start();
        Client client = Client.open(server.endpoint())) {
      new Greeting(client).set("hello");
    }
    try (EtcdServer server = EtcdServer.builder().dataDir(folder).start();
        Client client = Client.open(server.endpoint())) {
      Assertions.assertEquals("hello", new Greeting(client).get());
    }
  }
}
