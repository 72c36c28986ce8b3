package dev.etcdj.conformance;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.auth.RolePermission;
import dev.etcdj.client.auth.RolePermission.Access;
import dev.etcdj.client.blocking.BlockingAuth;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.etcdctl.Etcdctl;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: `du`, `top`, `slow` and `doctor` name what fills and loads a cluster, and show no
/// value, no terminal escape, and no key that the user may not read.
///
/// Method: the commands run in this JVM against three embedded members, for which every request is
/// slow. The last tests enable authentication and stop members.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class InspectionCommandsTest {
  private static final String VALUE = "top-secret".repeat(100);
  private static final String PASSWORD = "pass-phrase";
  private static final String HOT_KEY = "/app/hot\033[2J/key";
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private EtcdCluster cluster;
  private long lease;

  private record Result(int exit, String out, String err) {
    JsonObject json() {
      return JsonParser.parseString(out).getAsJsonObject();
    }

    JsonObject first(String array) {
      return json().getAsJsonArray(array).get(0).getAsJsonObject();
    }
  }

  @BeforeAll
  void start() throws Exception {
    cluster =
        EtcdServer.builder()
            .settings(
                config ->
                    config
                        .timing(timing -> timing.slowRequestNanos(1))
                        .auth(auth -> auth.bcryptCost(4)))
            .startCluster(3);
    try (Client client = Client.open(cluster.endpoints().toArray(String[]::new))) {
      lease = client.blocking().lease().grant(600).id();
      for (int i = 10; i < 30; i++) {
        PutRequest put = PutRequest.of(copyFromUtf8("/app/jobs/" + i), copyFromUtf8(VALUE));
        client.blocking().kv().put(put.withLease(lease));
        client.blocking().kv().put(copyFromUtf8(HOT_KEY), copyFromUtf8("1"));
      }
      client.blocking().kv().put(copyFromUtf8("/other/key"), copyFromUtf8("1"));
    }
    for (String endpoint : cluster.endpoints()) {
      try (Client client = Client.open(endpoint)) {
        client.blocking().kv().get(copyFromUtf8("/other/key")); // waits until it has applied all
      }
    }
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private Result run(String line) {
    return run(cluster, line);
  }

  private static Result run(EtcdCluster cluster, String line) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Map<String, String> environment =
        Map.of(
            "ETCDCTL_ENDPOINTS",
            cluster.endpoints().getFirst(),
            "ETCDCTL_COMMAND_TIMEOUT",
            PATIENCE.toSeconds() + "s");
    int exit =
        Etcdctl.run(
            List.of(line.split(" ")),
            new Console(InputStream.nullInputStream(), out, err, environment));
    Result result =
        new Result(
            exit, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    for (String forbidden : List.of("\033", "top-secret", PASSWORD)) {
      assertFalse((result.out + result.err).contains(forbidden), result::toString);
    }
    return result;
  }

  /// For results that an election on a busy machine can change.
  private Result runUntil(String line, Predicate<Result> condition) {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      Result result = run(line);
      if (condition.test(result)) {
        return result;
      }
      assertTrue(System.nanoTime() < end, result::toString);
    }
  }

  @Test
  @Order(1)
  void topSumsTheMembers() {
    JsonObject key = run("top --by key -w json").first("entries");
    assertEquals("/app/hot\\x1b[2J/key", key.get("name").getAsString());
    assertEquals(20, key.get("writes").getAsLong());
    assertEquals(
        "/app/jobs/",
        run("top --by prefix --sort bytes -w json").first("entries").get("name").getAsString());
    assertTrue(run("top --by client").out.contains("127.0.0.1:"));

    JsonObject holder = run("top --by lease -w json").first("entries");
    assertEquals("%016x".formatted(lease), holder.get("id").getAsString());
    assertEquals(20, holder.get("keys").getAsLong());
  }

  /// Each run of the command is new, so only the voter can tell it.
  @Test
  @Order(4)
  void aReplicaThatIsDownStaysAReplica() throws Exception {
    try (EtcdCluster sites = EtcdServer.builder().startCluster(1, 1)) {
      awaitReplicaKnown(sites);
      sites.stop(1);
      String screen = run(sites, "top --count 1 --interval 100ms").out;
      assertTrue(
          screen.lines().anyMatch(line -> line.matches("m1 +replica +unreachable.*")), screen);
    }
  }

  private static void awaitReplicaKnown(EtcdCluster sites) throws InterruptedException {
    ClientConfig voter = ClientConfig.builder().endpoints(sites.endpoints().subList(0, 1)).build();
    try (ClusterInspector inspector = new ClusterInspector(voter, false, PATIENCE, () -> {})) {
      long end = System.nanoTime() + PATIENCE.toNanos();
      while (inspector.first(MemberInspector::describe).getReplicasCount() == 0) {
        assertTrue(System.nanoTime() - end < 0, "the voter does not know the replica");
        Thread.sleep(50);
      }
    }
  }

  @Test
  @Order(4)
  void topRanksPrefixesWithoutAWatch() {
    Result view =
        runUntil(
            "top --count 1 --interval 100ms -w json",
            result -> {
              run("put /app/jobs/10 " + VALUE);
              return result.out.contains("\"/app/jobs/\"");
            });
    assertEquals(0, view.first("members").get("watchers").getAsLong());
  }

  @Test
  void topListsTheWatchStreamsOfAllMembers() throws Exception {
    try (Client client = Client.open(cluster.endpoints().getLast());
        Watcher _ = client.watch().start(WatchRequest.of(KeyRange.prefix(copyFromUtf8("/w/"))))) {
      runUntil("top --by watcher", result -> result.out.contains("/w/*"));
      assertFalse(run("top --by watcher --cluster=false").out.contains("/w/*"));
    }
  }

  @Test
  @Order(1)
  void duListsTheLargestFirst() {
    assertEquals(
        """
         SIZE   LIVE  HISTORY  KEYS  PREFIX
        21 kB  20 kB    323 B    22  (all)
        21 kB  20 kB    323 B    21  /app/
        20 kB  20 kB      0 B    20  /app/jobs/
        340 B   17 B    323 B     1  /app/hot\\x1b[2J/
         11 B   11 B      0 B     1  /other/
        """,
        run("du").out);
    assertTrue(run("du --limit 1 -w json").json().get("more").getAsBoolean());
    assertEquals(3, run("du /app/ --cluster -w json").out.lines().count());
  }

  @Test
  @Order(3)
  void slowShowsTheNewestRequestFirst() {
    run("put /late value");
    String slow = runUntil("slow --limit 500", result -> result.out.contains("/late")).out;
    assertTrue(slow.indexOf("/late") < slow.indexOf("/app/hot\\x1b[2J/key"), slow);
    assertEquals(2, run("slow --limit 2 -w json").json().getAsJsonArray("requests").size());
  }

  @Test
  void badArgumentsAreNamed() {
    assertEquals(
        new Result(
            128,
            "",
            "Error: --by must be client, user, prefix, key, watcher or lease, not \"keys\"\n"),
        run("top --by keys"));
    assertEquals(new Result(128, "", "Error: --depth must be at least 0\n"), run("du --depth -1"));
    assertEquals(4, run("doctor -w fields").exit);
  }

  @Test
  void doctorFindsNothing() {
    // On a busy machine a probe can meet an election, and a leader may have left a slow disk.
    Result healthy =
        runUntil(
            "doctor --window 100ms -w json",
            result ->
                result.exit == 0
                    && result.json().getAsJsonArray("notes").asList().stream()
                        .allMatch(note -> note.getAsString().contains("leader transfers")));
    assertEquals(3, healthy.json().getAsJsonArray("members").size());
  }

  @Test
  @Order(Order.DEFAULT + 1)
  void aUserSeesOnlyTheKeysThatItMayRead() throws Exception {
    try (Client client = Client.open(cluster.endpoints().getFirst())) {
      BlockingAuth auth = client.blocking().auth();
      for (String name : List.of("root", "app")) {
        auth.addUser(name, PASSWORD);
        auth.addRole(name);
        auth.grantRole(name, name);
      }
      auth.grantPermission(
          "app", new RolePermission(Access.READ, KeyRange.prefix(copyFromUtf8("/app/"))));
      auth.enable();
    }
    String asApp = " --user app:" + PASSWORD;
    JsonObject scanned = run("du /app/ -w json" + asApp).json();
    JsonObject counted = run("du /app/ -w json --user root:" + PASSWORD).json();
    assertEquals("scan", scanned.get("source").getAsString());
    assertEquals("accounting", counted.get("source").getAsString());
    assertEquals(
        counted.get("prefixes").toString().replaceAll(",\"history_bytes\":\\d+", ""),
        scanned.get("prefixes").toString());
    for (String command : List.of("du", "top --by key", "top --at 1s", "slow")) {
      Result refused = run(command + asApp);
      assertEquals(1, refused.exit, refused::toString);
      assertEquals("", refused.out);
      assertTrue(refused.err.contains("permission denied"), refused::toString);
    }
    assertTrue(run("doctor --window 100ms" + asApp).err.contains("only root may read"));
    runUntil("doctor --window 100ms", result -> result.exit == 3);
  }

  @Test
  @Order(Order.DEFAULT + 2)
  void theBundleHasNoValueAndNoPassword(@TempDir Path folder) throws Exception {
    Path bundle = folder.resolve("bundle.zip");
    String command = "doctor --window 100ms --user root:" + PASSWORD + " --bundle " + bundle;
    run(command);
    StringBuilder all = new StringBuilder();
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(bundle))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        all.append(entry.getName()).append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    for (String part :
        List.of("slow.json", "/app/jobs/", "election-timeout", "wal_fsync", "kind: STARTED")) {
      assertTrue(all.indexOf(part) >= 0, part);
    }
    assertEquals(-1, all.indexOf("top-secret"));
    assertEquals(-1, all.indexOf(PASSWORD));

    Result again = run(command);
    assertEquals(3, again.exit);
    assertTrue(again.err.contains("file exists"), again::toString);
    assertEquals(0, run("auth disable --user root:" + PASSWORD).exit);
  }

  @Test
  @Order(Order.DEFAULT + 3)
  void doctorNamesAStoppedMember() {
    cluster.stop(2);
    Result result =
        runUntil(
            "doctor --window 100ms -w json",
            down ->
                down.exit == 2
                    && down.first("findings").get("check").getAsString().equals("unreachable"));
    assertTrue(result.out.contains(cluster.endpoints().get(2)), result::toString);
    assertTrue(run("top --by key").err.contains("connection refused"));
    assertEquals(0, run("du").exit);
  }
}
