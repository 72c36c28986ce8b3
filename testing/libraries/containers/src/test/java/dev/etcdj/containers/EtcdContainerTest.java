package dev.etcdj.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.transport.Pings;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.utility.DockerImageName;

/// Guarantee: a started container serves clients. `-Detcd.image=` and `-Detcdj.image=` name images
/// that are there, as `testing/packaging/host/engine` does. Without them etcd's own is fetched and
/// etcd-j's test skipped, and where no container engine answers, both are.
class EtcdContainerTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  /// The engine may run on an emulated CPU, where a member takes minutes to start.
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  @BeforeEach
  void needsAnEngine() {
    // Who names an image has an engine: it must be found.
    assumeTrue(
        System.getProperty("etcdj.image") != null
            || DockerClientFactory.instance().isDockerAvailable(),
        "no container engine answers");
  }

  @Test
  void etcdServes() {
    String image = System.getProperty("etcd.image");
    serves(
        image == null
            ? EtcdContainer.ofEtcd()
            : EtcdContainer.ofEtcd(DockerImageName.parse(image)));
  }

  @Test
  void etcdJServes() {
    String image = System.getProperty("etcdj.image");
    assumeTrue(image != null, "-Detcdj.image= names no image");
    serves(EtcdContainer.ofEtcdJ(DockerImageName.parse(image)));
  }

  private static void serves(EtcdContainer container) {
    try (container) {
      container.withStartupTimeout(TIMEOUT).start();
      ClientConfig config =
          ClientConfig.to(container.endpoint())
              .withConnectTimeout(TIMEOUT)
              .withCallTimeout(TIMEOUT)
              .withPings(new Pings(TIMEOUT, TIMEOUT));
      try (Client client = Client.open(config)) {
        client.kv().put(KEY, KEY).join();
        assertEquals(1, client.kv().get(KEY).join().count());
      }
    }
  }
}
