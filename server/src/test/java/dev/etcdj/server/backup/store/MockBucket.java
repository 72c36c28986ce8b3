package dev.etcdj.server.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import javax.net.ssl.SSLContext;

/// One bucket in memory on loopback, with the four calls that a backup makes.
final class MockBucket implements AutoCloseable {
  /// How the server treats the condition of a write.
  enum Condition {
    ATOMIC,
    IGNORED,
    CHECKED_AT_THE_START,
    /// Only `x-goog-if-generation-match: 0` counts, and it cannot go with an `x-amz-` header.
    GOOGLE
  }

  record Refusal(int status, String code) {}

  final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();
  final List<Headers> requests = new CopyOnWriteArrayList<>();
  volatile Condition condition = Condition.ATOMIC;

  /// Unless it is null, it is the body of each listing, with the status 200.
  volatile String brokenListing;

  /// Gets a request and its body, and returns null to let it pass.
  volatile BiFunction<HttpExchange, byte[], Refusal> policy = (_, _) -> null;

  private final HttpServer server;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  /// @param tls null for plain HTTP
  MockBucket(SSLContext tls) throws IOException {
    InetSocketAddress address = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);
    server = tls == null ? HttpServer.create(address, 0) : HttpsServer.create(address, 0);
    if (server instanceof HttpsServer secure) {
      secure.setHttpsConfigurator(new HttpsConfigurator(tls));
    }
    server.setExecutor(threads);
    server.createContext("/bucket", this::serve);
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  private void serve(HttpExchange call) throws IOException {
    try (call) {
      Headers headers = call.getRequestHeaders();
      requests.add(headers);
      String key = call.getRequestURI().getPath().replaceFirst("^/bucket/?", "");
      boolean existedAtTheStart = objects.containsKey(key);
      byte[] body = call.getRequestBody().readAllBytes();
      Refusal refusal = policy.apply(call, body);
      if (refusal != null) {
        refuse(call, refusal.status(), refusal.code());
      } else if (has(headers, "X-goog-") && has(headers, "X-amz-")) {
        refuse(call, 400, "ExcessHeaderValues");
      } else if (key.isEmpty()) {
        list(call);
      } else if (call.getRequestMethod().equals("PUT")) {
        write(call, key, body, existedAtTheStart);
      } else if (call.getRequestMethod().equals("DELETE")
          && (objects.remove(key) != null || condition != Condition.GOOGLE)) {
        respond(call, 204, new byte[0]);
      } else if (!objects.containsKey(key)) {
        refuse(call, 404, "NoSuchKey");
      } else if (headers.containsKey("Range")) {
        int last = Integer.parseInt(headers.getFirst("Range").replace("bytes=0-", ""));
        byte[] object = objects.get(key);
        if (object.length == 0) {
          refuse(call, 416, "InvalidRange");
        } else {
          respond(call, 206, Arrays.copyOf(object, Math.min(object.length, last + 1)));
        }
      } else {
        respond(call, 200, objects.get(key));
      }
    }
  }

  private static boolean has(Headers headers, String prefix) {
    return headers.keySet().stream().anyMatch(name -> name.startsWith(prefix));
  }

  private synchronized void write(HttpExchange call, String key, byte[] body, boolean existed)
      throws IOException {
    Headers headers = call.getRequestHeaders();
    boolean isConditional = "*".equals(headers.getFirst("If-None-Match"));
    boolean fails =
        switch (condition) {
          case ATOMIC -> isConditional && objects.containsKey(key);
          case IGNORED -> false;
          case CHECKED_AT_THE_START -> isConditional && existed;
          case GOOGLE ->
              "0".equals(headers.getFirst("x-goog-if-generation-match"))
                  && objects.containsKey(key);
        };
    if (fails) {
      refuse(call, 412, "PreconditionFailed");
    } else {
      objects.put(key, body);
      respond(call, 200, new byte[0]);
    }
  }

  /// A page has one name, and the first is empty, as in a bucket with many delete markers.
  private void list(HttpExchange call) throws IOException {
    Map<String, String> query = new HashMap<>();
    for (String pair : call.getRequestURI().getRawQuery().split("&")) {
      query.put(pair.split("=")[0], URLDecoder.decode(pair.split("=")[1], UTF_8));
    }
    String prefix = query.get("prefix");
    String token = query.get("continuation-token");
    String next =
        token == null ? query.getOrDefault("start-after", prefix) : objects.higherKey(token);
    String broken = brokenListing;
    if (broken != null) {
      respond(call, 200, broken.getBytes(UTF_8));
      return;
    }
    StringBuilder page = new StringBuilder("<ListBucketResult>");
    if (next != null && next.startsWith(prefix)) {
      page.append("<IsTruncated>true</IsTruncated>")
          .append("<NextContinuationToken>%s</NextContinuationToken>".formatted(next))
          .append(token == null ? "" : "<Contents><Key>%s</Key></Contents>".formatted(next));
    } else {
      page.append("<IsTruncated>false</IsTruncated>");
    }
    respond(call, 200, page.append("</ListBucketResult>").toString().getBytes(UTF_8));
  }

  private static void refuse(HttpExchange call, int status, String code) throws IOException {
    String error = "<Error><Code>%s</Code><Message>refused</Message></Error>".formatted(code);
    respond(call, status, error.getBytes(UTF_8));
  }

  private static void respond(HttpExchange call, int status, byte[] body) throws IOException {
    // With KMS, the ETag is not the MD5 of the object.
    call.getResponseHeaders().add("ETag", '"' + "0".repeat(32) + '"');
    call.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
    if (body.length > 0) {
      call.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
