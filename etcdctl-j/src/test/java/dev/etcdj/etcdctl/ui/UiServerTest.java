package dev.etcdj.etcdctl.ui;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.console.Failure;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: only a GET request to loopback with the token reaches a route, and every response
/// restricts the browser. Method: raw HTTP to a server whose routes count their calls.
@Timeout(60)
class UiServerTest {
  private static final AtomicInteger CALLS = new AtomicInteger();
  private static final Semaphore BLOCKED = new Semaphore(0);
  private static final CompletableFuture<Void> UNBLOCK = new CompletableFuture<>();
  private static UiServer server;
  private static URI url;
  private static String host;
  private static String authorization;

  @BeforeAll
  static void start() {
    server = new UiServer(0, UiServerTest::route);
    url = URI.create(server.url());
    host = "Host: " + url.getAuthority();
    authorization = "Authorization: Bearer " + url.getFragment().replace("token=", "");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static UiResponse route(UiQuery query) {
    CALLS.incrementAndGet();
    if (query.path().equals("/api/block")) {
      BLOCKED.release();
      UNBLOCK.join();
    }
    return UiResponse.json(Map.of("key", query.text("key")));
  }

  @Test
  void servesARouteToTheHolderOfTheToken() throws IOException {
    String response = send("GET /api/keys?key=%C3%A4%2F", host, authorization);
    assertEquals(200, status(response));
    assertTrue(response.endsWith("{\"key\":\"ä/\"}"), response);
  }

  @Test
  void takesTheTokenOnlyFromItsHeader() throws IOException {
    assertRefused(401, "GET /api/keys", host);
    assertRefused(401, "GET /api/keys", host, "Authorization: Bearer ");
    assertRefused(401, "GET /api/keys", host, authorization + "0");
    assertRefused(401, "GET /api/keys?" + url.getFragment(), host);
    assertRefused(401, "GET /api/keys", host, "Cookie: " + url.getFragment());
  }

  @Test
  void bindsLoopbackAndPutsANewTokenOnlyIntoTheFragment() throws IOException {
    assertTrue(url.toString().matches("http://127\\.0\\.0\\.1:\\d+/#token=[0-9a-f]{48}"));
    assertNotEquals(new RequestGuard().token(), new RequestGuard().token());
    String page = send("GET /", host, authorization);
    assertFalse(page.contains(url.getFragment().replace("token=", "")));
    assertFalse(page.contains("set-cookie"));
  }

  @Test
  void refusesOtherHostsAndOrigins() throws IOException {
    for (String name : List.of("site.test", "localhost.site.test", "127.0.0.1.site.test", "")) {
      assertRefused(403, "GET /api/keys", "Host: " + name + ":" + url.getPort(), authorization);
      assertRefused(403, "GET /", "Host: " + name);
    }
    assertRefused(403, "GET /api/keys", authorization);
    assertRefused(403, "GET /api/keys", host, authorization, "Origin: http://site.test");
    assertRefused(403, "GET /api/keys", host, authorization, "Origin: http://127.0.0.1:1");
  }

  @Test
  void servesThroughATunnelWithAnotherPort() throws IOException {
    assertEquals(200, status(send("GET /api/keys", "Host: localhost:8080", authorization)));
  }

  @Test
  void refusesEveryMethodButGet() throws IOException {
    for (String method : List.of("POST", "PUT", "DELETE", "OPTIONS")) {
      assertRefused(405, method + " /api/keys", host, authorization);
    }
  }

  @Test
  void refusesMalformedAndOverlongRequests() throws IOException {
    assertRefused(400, "GET /api/keys?key=%zz", host, authorization);
    assertRefused(400, "GET /api/keys?key=" + "k".repeat(16 * 1024), host, authorization);
  }

  @Test
  void servesOnlyTheListedFiles() throws IOException {
    assertEquals(200, status(send("GET /lib/diff/diff.min.js", host)));
    assertRefused(401, "GET /UiServer.class", host);
    assertRefused(401, "GET /../Etcdctl.class", host);
  }

  @Test
  void restrictsTheBrowserInEveryResponse() throws IOException {
    for (String response :
        List.of(
            send("GET /", host),
            send("GET /api/keys", host),
            send("GET /api/keys", host, authorization))) {
      String headers = response.substring(0, response.indexOf("\r\n\r\n"));
      for (String expected :
          List.of(
              "content-security-policy: default-src 'none'; script-src 'self';",
              "frame-ancestors 'none'",
              "require-trusted-types-for 'script'",
              "referrer-policy: no-referrer",
              "x-content-type-options: nosniff",
              "cache-control: no-store")) {
        assertTrue(headers.contains(expected), headers);
      }
      assertFalse(headers.contains("unsafe-") || headers.contains("access-control-"), headers);
    }
  }

  @Test
  void refusesRequestsBeyondTheLimitUntilOthersEnd() throws IOException, InterruptedException {
    List<Socket> waiting = new ArrayList<>();
    for (int i = 0; i < UiServer.MAX_RUNNING_REQUESTS; i++) {
      waiting.add(write("GET /api/block", host, authorization));
    }
    BLOCKED.acquire(waiting.size());
    try {
      assertRefused(503, "GET /api/keys", host, authorization);
    } finally {
      UNBLOCK.complete(null);
    }
    for (Socket socket : waiting) {
      assertEquals(200, status(read(socket)));
    }
    assertEquals(200, status(send("GET /api/keys", host, authorization)));
  }

  @Test
  void namesAPortThatIsInUse() {
    Failure failure =
        assertThrows(Failure.class, () -> new UiServer(url.getPort(), UiServerTest::route));
    assertTrue(failure.text().startsWith("cannot listen on " + url.getAuthority()), failure.text());
  }

  private static void assertRefused(int status, String line, String... headers) throws IOException {
    int before = CALLS.get();
    assertEquals(status, status(send(line, headers)), line + List.of(headers));
    assertEquals(before, CALLS.get());
  }

  private static int status(String response) {
    return Integer.parseInt(response.split(" ", 3)[1]);
  }

  private static String send(String line, String... headers) throws IOException {
    return read(write(line, headers));
  }

  private static Socket write(String line, String... headers) throws IOException {
    Socket socket = new Socket(url.getHost(), url.getPort());
    String request = line + " HTTP/1.1\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
    return socket;
  }

  private static String read(Socket socket) throws IOException {
    try (socket) {
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
