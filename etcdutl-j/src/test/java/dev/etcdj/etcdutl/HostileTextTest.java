package dev.etcdj.etcdutl;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.etcdctl.Etcdctl;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.proto.text.GoQuotes;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: keys, users and member names stay text. No command of our own prints a character that
/// a terminal interprets, or a line that a user has chosen. A shell runs no part of a name in a
/// command that they print. The commands that etcd's tools also have keep etcd's output.
///
/// Method: each name is a random order of all hostile pieces. The commands run in this JVM against
/// three real members. Replay with `-Dseed=`.
class HostileTextTest {
  private static final String FORGED = "FORGED";
  private static final List<String> PIECES =
      List.of(
          "\n" + FORGED,
          "\r",
          "\033[2J",
          "\177",
          "é",
          "'",
          "\"",
          "\\",
          " #",
          "%s",
          "*",
          ";touch ran;",
          "$(touch ran)",
          "`touch ran`",
          Character.toString(0x9b),
          Character.toString(0x202e));

  /// The first words of etcd's commands, and `ui`, which prints only its address.
  private static final Set<String> EXEMPT =
      Set.of(
          ("alarm auth check compaction completion defrag del downgrade elect endpoint get hashkv help"
                  + " lease lock make-mirror member migrate move-leader options put role snapshot txn"
                  + " user version watch ui")
              .split(" "));

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String PASSWORD = "secret";

  private final long seed = Long.getLong("seed", 1);
  private final Random random = new Random(seed);
  private final String user = hostile();
  private final String prefix = "/" + hostile() + "/";
  private final List<EtcdServer> members = new ArrayList<>();
  private final Set<String> ranLines = new TreeSet<>();
  @TempDir private Path folder;

  @AfterEach
  void stop() {
    members.forEach(EtcdServer::close);
  }

  @Test
  void everyCommandKeepsNamesAsText() throws Exception {
    start();
    try (Client client = logIn();
        Watcher _ = client.blocking().watch(WatchRequest.of(range()))) {
      long before = fill(client);
      checkReports();
      client.kv().delete(DeleteRequest.of(range())).join();
      checkUndo(before);
    }
    await(() -> ctl("backup status"), "healthy");
    ctl("backup snapshot");
    ctl("backup claim");
    members.removeLast().close();
    assertTrue(ctl("doctor --window 100ms").contains(FORGED));
    ctl("top --count 1 --interval 100ms");
    stop();
    checkOfflineCommands();

    assertEquals(
        List.of(),
        Stream.concat(
                Etcdctl.commands().stream().map("ctl "::concat),
                OfflineCommands.TABLE.names().stream().map("utl "::concat))
            .filter(name -> !EXEMPT.contains(name.split(" ", -1)[1]))
            .filter(name -> ranLines.stream().noneMatch(line -> line.startsWith(name)))
            .toList(),
        "commands that this test does not run");
  }

  private void checkReports() {
    List<String> reports = new ArrayList<>(List.of("du", "slow", "top --count 1 --interval 100ms"));
    for (String by : List.of("client", "user", "prefix", "key", "watcher", "lease")) {
      reports.add("top --count 1 --by " + by);
    }
    for (String format : List.of(" -w simple", " -w table", " -w json")) {
      for (String report : reports) {
        await(() -> ctl(report + format), FORGED);
      }
      ctl("top --at 0s --by user" + format);
      ctl("doctor --window 100ms" + format);
    }
  }

  private void checkUndo(long before) throws Exception {
    String advice = await(() -> ctl("doctor --window 100ms"), "Undo: ");
    List<String> words = wordsOf(advice, "Undo: (.*)");
    assertEquals(prefix, words.getLast());
    assertTrue(words.contains("--user=" + user), words::toString);

    assertTrue(undo(prefix).contains(FORGED));
    String said = undo(prefix, "--yes", "--revision=" + before);
    assertTrue(said.contains("Written: 100 created"), said);
    assertTrue(wordsOf(said, "take this back: (.*)").contains("--user=" + user), said);
  }

  private void checkOfflineCommands() {
    String data = folder.resolve("m0").toString();
    String backup = "--backup-url=" + folder.resolve("backup");
    assertTrue(utl("du", data).contains(FORGED));
    assertTrue(utl("du", data, "-w", "json").contains(FORGED));
    utl("check", "--data-dir", data, "--name", hostile());
    utl("backup", "list", backup);
    utl("backup", "verify", backup);
    utl("backup", "restore", backup, "--snapshot-file=" + folder.resolve("restored.db"));
    utl("recover-quorum", "--dry-run", "--data-dir", data);
    utl("unfence", "--data-dir", data);
    utl("refetch", "--data-dir", data);
    utl("set-aside", "--data-dir", data);
  }

  private String hostile() {
    List<String> pieces = new ArrayList<>(PIECES);
    Collections.shuffle(pieces, random);
    return String.join("", pieces);
  }

  private KeyRange range() {
    return KeyRange.prefix(copyFromUtf8(prefix));
  }

  private void start() throws Exception {
    SequencedMap<String, List<URI>> peers = new LinkedHashMap<>();
    for (int i = 0; i < 3; i++) {
      peers.put(i + hostile(), freeUrl());
    }
    for (Map.Entry<String, List<URI>> peer : peers.entrySet()) {
      List<URI> urls = freeUrl();
      Path data = folder.resolve("m" + members.size());
      members.add(
          EtcdServer.start(
              ServerConfig.builder()
                  .identity(
                      self ->
                          self.name(peer.getKey())
                              .advertiseClientUrls(urls)
                              .advertisePeerUrls(peer.getValue()))
                  .cluster(cluster -> cluster.initialMembers(peers))
                  .clients(clients -> clients.urls(urls))
                  .peers(listen -> listen.urls(peer.getValue()))
                  .storage(
                      storage -> storage.dataDir(data).unsafeNoFsync(true).walSegmentBytes(1 << 20))
                  .timing(timing -> timing.slowRequestNanos(1))
                  .auth(auth -> auth.bcryptCost(4))
                  .backup(backup -> backup.url(folder.resolve("backup").toString()))
                  .build()));
    }
    for (EtcdServer member : members) {
      member.ready().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private static List<URI> freeUrl() throws Exception {
    return List.of(URI.create("http://127.0.0.1:" + FreePorts.next()));
  }

  private String endpoint() {
    return members.getFirst().endpoint();
  }

  private Client logIn() throws Exception {
    try (Client client = Client.open(endpoint())) {
      for (String name : List.of("root", user)) {
        client.blocking().auth().addUser(name, PASSWORD);
        client.blocking().auth().grantRole(name, "root");
      }
      client.blocking().auth().enable();
    }
    return Client.open(
        ClientConfig.builder()
            .endpoints(endpoint())
            .user(user, PASSWORD)
            .callTimeout(PATIENCE)
            .build());
  }

  /// Returns the revision of the last put.
  private long fill(Client client) {
    long lease = client.lease().grant(600).join().id();
    client.kv().put(put(prefix + "leased").withLease(lease)).join();
    return IntStream.range(0, 100)
        .mapToObj(number -> client.kv().put(put(prefix + number)))
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .mapToLong(response -> response.header().revision())
        .max()
        .orElseThrow();
  }

  private static PutRequest put(String key) {
    return PutRequest.of(copyFromUtf8(key), copyFromUtf8("v"));
  }

  private Stream<String> connection() {
    return Stream.of(
        "--endpoints=" + endpoint(),
        "--user=" + user,
        "--password=" + PASSWORD,
        "--command-timeout=60s");
  }

  private String ctl(String line) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Etcdctl.run(
        Stream.concat(Stream.of(line.split(" ")), connection()).toList(),
        new Console(InputStream.nullInputStream(), out, out, Map.of()));
    return checked("ctl " + line, out);
  }

  private String undo(String... words) {
    return utl(
        Stream.of(Stream.of("undo", "--scratch-dir=" + folder), connection(), Stream.of(words))
            .flatMap(part -> part)
            .toArray(String[]::new));
  }

  private String utl(String... words) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, UTF_8);
    new Etcdutl(out, out).run(List.of(words));
    return checked("utl " + String.join(" ", words), bytes);
  }

  private String checked(String line, ByteArrayOutputStream bytes) {
    ranLines.add(line);
    String output = bytes.toString(UTF_8);
    Supplier<String> message =
        () -> "-Dseed=" + seed + ": " + GoQuotes.quote(copyFromUtf8(line + " prints " + output));
    assertTrue(
        output.codePoints().allMatch(one -> one == '\n' || GoQuotes.printable(one)), message);
    assertFalse(output.contains("\n" + FORGED), message);
    assertFalse(output.contains("Error: unknown"), message);
    return output;
  }

  private static String await(Supplier<String> command, String text) {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      String output = command.get();
      if (output.contains(text)) {
        return output;
      }
      assertTrue(System.nanoTime() < end, text + " is not in " + output);
    }
  }

  /// Returns the words that `sh` reads in the command that the pattern finds.
  private List<String> wordsOf(String output, String pattern) throws Exception {
    Matcher command = Pattern.compile(pattern).matcher(output);
    assertTrue(command.find(), output);
    Path script = Files.writeString(folder.resolve("script"), "printf '%s\\0' " + command.group(1));
    Process shell = new ProcessBuilder("sh", script.toString()).directory(folder.toFile()).start();
    String words = new String(shell.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, shell.waitFor(), command.group(1));
    assertFalse(Files.exists(folder.resolve("ran")), command.group(1));
    return List.of(words.split("\0"));
  }
}
