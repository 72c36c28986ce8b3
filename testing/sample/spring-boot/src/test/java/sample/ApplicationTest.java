package sample;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.client.Client;
import dev.etcdj.junit.EmbeddedEtcd;
import dev.etcdj.junit.EmbeddedEtcd.Endpoint;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.SpringBootTest.WebEnvironment;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@EmbeddedEtcd
@SpringBootTest(webEnvironment = WebEnvironment.RANDOM_PORT)
class ApplicationTest {
  private static String endpoint;

  @BeforeAll
  static void startEtcd(@Endpoint String url) {
    endpoint = url;
  }

  @DynamicPropertySource
  static void useEtcd(DynamicPropertyRegistry properties) {
    properties.add("etcd.endpoint", () -> endpoint);
  }

  @Test
  void servesWhatEtcdHolds(Client client, @LocalServerPort int port) throws IOException {
    client.kv().put(copyFromUtf8("greeting"), copyFromUtf8("hello")).join();
    assertEquals("hello", read(URI.create("http://localhost:" + port + "/greeting")));
  }

  private static String read(URI uri) throws IOException {
    try (InputStream body = uri.toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
