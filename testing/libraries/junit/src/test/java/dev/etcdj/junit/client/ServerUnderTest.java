package dev.etcdj.junit.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.blocking.BlockingClient;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.MovableClock;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/// Gives each test a new member and a client of it. The member is embedded, or a process of each of
/// the etcd binaries that `-Dclient.etcd=path,path` names.
@Timeout(120)
@ParameterizedClass(name = "{0}")
@MethodSource("servers")
abstract class ServerUnderTest {
  private static final String EMBEDDED = "embedded";

  @Parameter String server;
  @TempDir Path folder;

  String endpoint;
  ClientConfig config;
  Client client;
  BlockingClient etcd;

  private final MovableClock clock = new MovableClock();
  private EtcdCluster embedded;
  private MemberProcess process;

  static List<String> servers() {
    return List.of(System.getProperty("client.etcd", EMBEDDED).split(","));
  }

  @BeforeEach
  void start() throws Exception {
    if (server.equals(EMBEDDED)) {
      embedded =
          EtcdServer.builder()
              .clock(clock)
              .settings(all -> all.auth(auth -> auth.bcryptCost(4)))
              .startCluster(1);
      endpoint = embedded.endpoints().getFirst();
    } else {
      MemberSpec spec = new MemberSpec("default", folder.resolve("data"));
      spec.set("--heartbeat-interval=10", "--election-timeout=100", "--bcrypt-cost=4");
      process = new MemberProcess(spec, List.of(server));
      endpoint = spec.clientUrl();
      launch(300);
    }
    config = ClientConfig.to(endpoint).withCallTimeout(Duration.ofSeconds(60));
    client = Client.open(config);
    etcd = client.blocking();
    etcd.kv().get(copyFromUtf8("ready"));
  }

  private void launch(int tokenSeconds) throws Exception {
    process.close();
    process.spec().set("--auth-token-ttl=" + tokenSeconds);
    process.start();
  }

  void restart() throws Exception {
    if (embedded != null) {
      embedded.restart(0);
    } else {
      launch(300);
    }
  }

  /// Runs `login`, then lets the time of its token pass.
  void outliveToken(Callable<?> login) throws Exception {
    if (embedded != null) {
      login.call();
      clock.advance(Duration.ofHours(1));
    } else {
      launch(1);
      login.call();
      Thread.sleep(3_000); // etcd looks for expired tokens once a second
    }
  }

  @AfterEach
  void stop() {
    client.close();
    if (embedded != null) {
      embedded.close();
    } else {
      process.close();
    }
  }

  static List<String> keys(List<KeyValue> pairs) {
    return pairs.stream().map(pair -> pair.key().toStringUtf8()).toList();
  }

  static List<String> allKeys(BlockingClient of) throws InterruptedException {
    return keys(of.kv().get(GetRequest.of(KeyRange.all())).kvs());
  }

  /// Takes responses until there are at least `count` events.
  static List<Event> events(Watcher watcher, int count) throws InterruptedException {
    List<Event> events = new ArrayList<>();
    while (events.size() < count) {
      WatchResponse response = watcher.take();
      events.addAll(
          assertInstanceOf(WatchResponse.Events.class, response, response::toString).events());
    }
    return events;
  }

  static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      Thread.sleep(5);
    }
  }
}
