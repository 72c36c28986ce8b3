package dev.etcdj.server.transport.http;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.etcdj.proto.x509.SingleKeyManager;
import dev.etcdj.testkit.ImpostorServer;
import dev.etcdj.testkit.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a size is returned only if the source states one, and an https source is verified.
class SizeUrlTest {
  private @TempDir Path folder;

  private int read(String contents) throws IOException {
    Path file = Files.writeString(folder.resolve("size"), contents);
    return new SizeUrl(file.toUri(), null, InstantSource.system()).read();
  }

  @Test
  void readsANumberOrAScaleObjectAndNothingElse() throws IOException {
    assertEquals(3, read("3\n"));
    Path saved = Files.writeString(folder.resolve("saved"), "\ufeff3\r\n", UTF_16LE);
    assertEquals(3, new SizeUrl(saved.toUri(), null, InstantSource.system()).read());
    assertEquals(5, read("{\"spec\":{\"replicas\":5},\"status\":{\"replicas\":3}}"));
    assertEquals(0, read("{\"spec\":{},\"status\":{\"replicas\":3}}"));
    for (String text : List.of("", "-1", "1.5", "three", "3 5", "{\"kind\":\"Status\"}")) {
      assertThrows(IOException.class, () -> read(text), text);
    }
  }

  @Test
  void refusesAServerWithoutACertificate() throws Exception {
    new TestAuthority("ca").write(folder.resolve("ca.crt"));
    Files.writeString(folder.resolve("token"), "secret");
    try (ImpostorServer server = ImpostorServer.withoutCertificate()) {
      SizeUrl size = new SizeUrl(URI.create(server.url()), folder, InstantSource.system());
      assertThrows(IOException.class, size::read);
      assertTrue(server.wasRefused());
    }
  }

  @Test
  void sendsTheCurrentTokenToAServerOfTheCurrentCa() throws Exception {
    TestAuthority authority = new TestAuthority("ca");
    authority.issue("api", "127.0.0.1").write(folder.resolve("s.pem"), folder.resolve("s.key"));
    SSLContext tls = SSLContext.getInstance("TLS");
    KeyManager key = SingleKeyManager.read(folder.resolve("s.pem"), folder.resolve("s.key"));
    tls.init(new KeyManager[] {key}, null, null);
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    server.createContext(
        "/scale",
        exchange -> {
          try (exchange) {
            String token = exchange.getRequestHeaders().getFirst("Authorization");
            exchange.sendResponseHeaders("Bearer new".equals(token) ? 200 : 401, 0);
            exchange.getResponseBody().write("{\"spec\":{\"replicas\":3}}".getBytes(UTF_8));
          }
        });
    server.start();
    try {
      URI url = URI.create("https://127.0.0.1:" + server.getAddress().getPort() + "/scale");
      SizeUrl size = new SizeUrl(url, folder, InstantSource.system());
      authority.write(folder.resolve("ca.crt"));
      Files.writeString(folder.resolve("token"), "old");
      assertEquals(
          "the server responded with status 401",
          assertThrows(IOException.class, size::read).getMessage());
      Files.writeString(folder.resolve("token"), "new\n");
      assertEquals(3, size.read());
      new TestAuthority("other").write(folder.resolve("ca.crt"));
      assertThrows(IOException.class, size::read);
    } finally {
      server.stop(0);
    }
  }
}
