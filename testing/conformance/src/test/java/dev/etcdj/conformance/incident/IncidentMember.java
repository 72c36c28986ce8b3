package dev.etcdj.conformance.incident;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Stream;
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
  final MemberSpec spec;
  final String url;

  private @Nullable EtcdServer server;
  private @Nullable MemberProcess process;

  /// The process of the next start; null for a member in this JVM.
  private @Nullable MemberProcess next;

  IncidentMember(String name, Path folder) throws IOException {
    this.name = name;
    spec = new MemberSpec(name, folder.resolve(name));
    url = spec.clientUrl();
  }

  String peerUrl() {
    return spec.peerUrl();
  }

  /// Sets a flag for the next start.
  IncidentMember set(String flag, Object value) {
    spec.set("--" + flag + "=" + value);
    return this;
  }

  /// Makes it begin a cluster of `members`, which include it.
  IncidentMember forms(IncidentMember... members) {
    spec.formCluster(Stream.of(members).map(member -> member.spec).toList());
    return this;
  }

  /// Makes it join the running cluster of `members`, which include it.
  IncidentMember joins(IncidentMember... members) {
    spec.joinCluster(Stream.of(members).map(member -> member.spec).toList());
    return this;
  }

  IncidentMember asEtcd() {
    String etcd = System.getProperty("oracle.etcd", "");
    assumeTrue(!etcd.isEmpty(), "name a real etcd with -Doracle.etcd=FILE");
    next = new MemberProcess(spec, List.of(etcd));
    return this;
  }

  /// @param wrapper a command that runs the JVM
  IncidentMember asProcess(String... wrapper) {
    List<String> program =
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
            "dev.etcdj.server.main.Main");
    next = new MemberProcess(spec, program).under(wrapper);
    return this;
  }

  /// Starts or restarts the member, and does not wait for it.
  IncidentMember launch() throws Exception {
    close();
    process = next;
    if (process == null) {
      var request = new ConfigLoader(Map.of(), "").load(spec.flags().toArray(String[]::new));
      server = EtcdServer.start(((ConfigLoader.Request.Run) request).config());
    } else {
      process.start();
    }
    return this;
  }

  IncidentMember start() throws Exception {
    return launch().awaitReady();
  }

  IncidentMember awaitReady() throws Exception {
    IncidentFixture.await(
        () -> {
          if (process != null && !process.running()) {
            throw new IllegalStateException(process.logText());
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
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), spec.clientPort());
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
      process.close();
      process = null;
    }
  }
}
