package dev.etcdj.conformance.incident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// A member that runs in this JVM, or as a process if it has a program. Load reaches it through
/// the JSON gateway.
final class IncidentMember implements AutoCloseable {
  private static final HttpClient HTTP =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .build();

  final String name;
  final int clientPort = FreePorts.next();
  final int peerPort = FreePorts.next();
  final String url = url(clientPort);
  final Path data;

  private final Path log;
  private final Map<String, String> flags = new TreeMap<>();
  private List<String> program = List.of();
  private @Nullable EtcdServer server;
  private @Nullable Process process;

  IncidentMember(String name, Path folder) throws IOException {
    this.name = name;
    data = folder.resolve(name);
    log = folder.resolve(name + ".log");
    set("name", name).set("data-dir", data);
    set("listen-client-urls", url).set("advertise-client-urls", url);
    set("listen-peer-urls", url(peerPort)).set("initial-advertise-peer-urls", url(peerPort));
    set("initial-cluster", name + "=" + peerUrl());
  }

  static String url(int port) {
    return "http://127.0.0.1:" + port;
  }

  String peerUrl() {
    return Objects.requireNonNull(flags.get("initial-advertise-peer-urls"));
  }

  /// Sets a flag for the next start.
  IncidentMember set(String flag, Object value) {
    flags.put(flag, value.toString());
    return this;
  }

  IncidentMember asEtcd() {
    String etcd = System.getProperty("oracle.etcd", "");
    assumeTrue(!etcd.isEmpty(), "name a real etcd with -Doracle.etcd=FILE");
    program = List.of(etcd);
    return this;
  }

  /// @param wrapper a command that runs the JVM
  IncidentMember asProcess(String... wrapper) {
    program = new ArrayList<>(List.of(wrapper));
    program.addAll(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "@../../bin/lib/jvm-access.options",
            "-Xmx128m",
            "-D"
                + IncidentFixture.SAMPLE_TICKS
                + "="
                + System.getProperty(IncidentFixture.SAMPLE_TICKS),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            "dev.etcdj.server.main.Main"));
    return this;
  }

  /// Starts or restarts the member, and does not wait for it.
  IncidentMember launch() throws Exception {
    close();
    List<String> line = new ArrayList<>(program);
    flags.forEach((flag, value) -> line.add("--" + flag + "=" + value));
    if (program.isEmpty()) {
      var request = new ConfigLoader(Map.of(), "").load(line.toArray(String[]::new));
      server = EtcdServer.start(((ConfigLoader.Request.Run) request).config());
    } else {
      process =
          new ProcessBuilder(line).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    }
    return this;
  }

  IncidentMember start() throws Exception {
    return launch().awaitReady();
  }

  IncidentMember awaitReady() throws Exception {
    IncidentFixture.await(
        () -> {
          if (process != null && !process.isAlive()) {
            throw new IllegalStateException(Files.readString(log));
          }
          assertTrue(call("maintenance/alarm", "{}").has("header"), name + " does not commit");
        });
    return this;
  }

  long id() throws InterruptedException {
    return Long.parseUnsignedLong(
        call("maintenance/status", "{}").getAsJsonObject("header").get("member_id").getAsString());
  }

  boolean leads() throws InterruptedException {
    JsonObject status = call("maintenance/status", "{}");
    return status.has("leader")
        && Long.parseUnsignedLong(status.get("leader").getAsString()) == id();
  }

  /// Returns the response, which has no `header` if the call failed.
  ///
  /// @param request JSON with single quotes
  JsonObject call(String path, String request) throws InterruptedException {
    try {
      HttpRequest post =
          HttpRequest.newBuilder(URI.create(url + "/v3/" + path))
              .timeout(Duration.ofSeconds(30))
              .POST(HttpRequest.BodyPublishers.ofString(request.replace('\'', '"')))
              .build();
      String body = HTTP.send(post, HttpResponse.BodyHandlers.ofString()).body();
      return body.startsWith("{")
          ? JsonParser.parseString(body).getAsJsonObject()
          : new JsonObject();
    } catch (IOException e) {
      return new JsonObject();
    }
  }

  /// Puts a value that cannot be compressed, and returns the response.
  JsonObject tryPut(String key, int bytes) throws InterruptedException {
    byte[] value = new byte[bytes];
    new Random().nextBytes(value);
    return call(
        "kv/put",
        "{'key':'%s','value':'%s'}"
            .formatted(base64(key), Base64.getEncoder().encodeToString(value)));
  }

  /// Repeats the put until it succeeds.
  void put(String key, int bytes) throws Exception {
    IncidentFixture.await(
        () -> {
          JsonObject response = tryPut(key, bytes);
          assertTrue(response.has("header"), response::toString);
        });
  }

  /// Puts until the member raises NOSPACE.
  void fill(IntFunction<String> keys, int bytes) throws InterruptedException {
    for (int i = 0; ; i++) {
      JsonObject response = tryPut(keys.apply(i), bytes);
      if (!response.has("header") && call("maintenance/alarm", "{}").has("alarms")) {
        return;
      }
      assertTrue(i < 20_000, response::toString);
    }
  }

  static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /// Sends a request on a new connection, and reads nothing.
  Socket sendWithoutReading(String path, String json) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), clientPort);
    socket.setReceiveBufferSize(1 << 16);
    String request =
        "POST /v3/%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(path, json.length(), json.replace('\'', '"'));
    socket.getOutputStream().write(request.getBytes(UTF_8));
    return socket;
  }

  /// Makes strace delay the syncs of the member's process, until the result is closed.
  AutoCloseable delaySyncs(int millis, String... options) throws IOException {
    List<String> line =
        new ArrayList<>(
            List.of(
                "strace",
                "-fq",
                "-o/dev/null",
                "-p" + Objects.requireNonNull(process).pid(),
                "-etrace=fsync,fdatasync",
                "-einject=fsync,fdatasync:delay_enter=" + 1_000L * millis));
    line.addAll(List.of(options));
    Process strace =
        new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    return () -> {
      strace.destroy();
      strace.waitFor();
    };
  }

  @Override
  public void close() {
    if (server != null) {
      server.close();
      server = null;
    }
    if (process != null) {
      List<ProcessHandle> wrapped = process.descendants().toList();
      if (wrapped.isEmpty()) {
        process.destroyForcibly();
      }
      wrapped.forEach(ProcessHandle::destroyForcibly);
      process.onExit().join();
      process = null;
    }
  }
}
