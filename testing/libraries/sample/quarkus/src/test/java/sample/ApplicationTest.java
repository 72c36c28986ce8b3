package sample;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.client.Client;
import dev.etcdj.junit.EmbeddedEtcd;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.http.TestHTTPResource;
import io.quarkus.test.junit.QuarkusTest;
import jakarta.inject.Inject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

@QuarkusTest
@QuarkusTestResource(EtcdResource.class)
class ApplicationTest {
  @Inject Client etcd;

  @TestHTTPResource("/greeting")
  URI greeting;

  @Test
  void servesWhatEtcdHolds() throws IOException {
    etcd.kv().put(copyFromUtf8("greeting"), copyFromUtf8("hello")).join();
    assertEquals("hello", read(greeting));
  }

  @Test
  @EmbeddedEtcd
  void aTestCanHaveItsOwnMember(Client client) {
    client.kv().put(copyFromUtf8("greeting"), copyFromUtf8("hi")).join();
    assertEquals("hi", new GreetingResource(client).greeting().toCompletableFuture().join());
  }

  private static String read(URI uri) throws IOException {
    try (InputStream body = uri.toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
