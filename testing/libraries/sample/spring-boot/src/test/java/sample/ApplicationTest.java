package sample;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.client.Client;
import dev.etcdj.junit.EmbeddedEtcd;
import dev.etcdj.junit.EmbeddedEtcd.Endpoint;
import dev.etcdj.server.embed.EtcdServer;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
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

  @Test
  void actuatorShowsTheMembersMetrics(
      EtcdServer server,
      Client client,
      @Autowired MeterRegistry registry,
      @LocalServerPort int port)
      throws IOException {
    server.metrics().bindTo(registry);
    client.kv().put(copyFromUtf8("greeting"), copyFromUtf8("hello")).join();

    URI actuator = URI.create("http://localhost:" + port + "/actuator/");
    String timer = read(actuator.resolve("metrics/etcd.disk.wal.fsync.duration"));
    assertTrue(timer.contains("TOTAL_TIME"), timer);
    String scrape = read(actuator.resolve("prometheus"));
    String bucket = "etcd_disk_wal_fsync_duration_seconds_bucket{member=\"m0\",le=\"8.192\"} ";
    assertTrue(Pattern.compile(Pattern.quote(bucket) + "[1-9]").matcher(scrape).find(), scrape);
    assertTrue(scrape.contains("etcd_server_has_leader{member=\"m0\"} 1"), scrape);
  }

  private static String read(URI uri) throws IOException {
    try (InputStream body = uri.toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
