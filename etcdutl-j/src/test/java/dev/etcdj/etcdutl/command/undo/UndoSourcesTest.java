package dev.etcdj.etcdutl.command.undo;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.client.Client;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.maintenance.SnapshotReader;
import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.server.embed.EtcdServer;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantees: the history, a snapshot and a backup each name a delete and undo it, the plan says
/// what it drops, and another cluster's data needs an option. Method: the command and a real
/// member.
@EnabledIfSystemProperty(named = "slow", matches = ".*")
class UndoSourcesTest {
  private static final String NAMESPACE = "/registry/namespaces/shop";
  private static final String PODS = "/registry/pods/shop/";

  @TempDir private Path folder;
  private EtcdServer server;
  private Client client;
  private long revision;

  private void start(String token, String backup) throws Exception {
    server =
        EtcdServer.builder()
            .settings(
                all ->
                    all.storage(storage -> storage.unsafeNoFsync(true))
                        .cluster(cluster -> cluster.token(token))
                        .backup(at -> at.url(folder.resolve(backup).toString())))
            .start();
    client = Client.open(server.endpoint());
    revision = 1;
    awaitBackup();
  }

  private void awaitBackup() throws InterruptedException {
    while (client.maintenance().backupStatus(server.endpoint()).join().revision() < revision) {
      Thread.sleep(20);
    }
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"history", "snapshot", "backup"})
  void aDeletedNamespaceComesBackWithItsLastValues(String kind) throws Exception {
    start("one", "backup");
    put(NAMESPACE, object("Namespace", ""));
    put(PODS + "old", object("Pod", ""));
    long early = put(PODS + "a", object("Pod", "'generation':1"));
    delete(PODS + "old");
    put(PODS + "a", object("Pod", "'generation':2"));
    put(PODS + "b", object("Pod", ""));
    put("/registry/secrets/shop/key", "k8s:enc:aesgcm:v1:first:x");
    Map<String, String> wanted = stored();
    put("/registry/shop/bank/web", object("Shop", ""));
    String mark = "'deletionTimestamp':'2026-01-01T00:00:00Z'";
    put(NAMESPACE, object("Namespace", mark));
    delete("/registry/s");
    long late = put(PODS + "a", object("Pod", mark));
    delete(PODS);
    String line = "--namespace shop" + source(kind);

    assertHas(undo(0, line), "delete +2 +--revision " + late + " ");
    assertHas(
        undo(1, line + " --revision " + early),
        "dropped  " + PODS + "b",
        "3 later writes to 3 keys",
        "still deleting 1 key");
    assertHas(undo(1, line + " --revision " + late), "would delete 1 key again");
    line += " --last-values --overwrite --yes --revision " + late;
    assertHas(undo(0, line), "2 +0 +0  Pod", "0 +1 +0  Namespace", "1 +0 +0  secrets");
    assertEquals(wanted, stored());
    assertHas(undo(0, line), "nothing to write");
  }

  @Test
  void lastValuesReplaceAKeyThatWasCreatedAgainOnlyWithOverwrite() throws Exception {
    start("one", "backup");
    put("/kept", "old");
    long before = put("/a", "mine");
    delete("/a");
    put("/a", "default");
    put("/kept", "new");
    String line = "/ --last-values --yes --revision " + before;
    assertHas(undo(0, line), "1 key changed since", "nothing to write");
    assertHas(undo(0, line + " --overwrite"), "1 later write to 1 key");
    assertEquals(Map.of("/a", "mine", "/kept", "new"), stored());
  }

  @ParameterizedTest
  @ValueSource(strings = {"snapshot", "backup"})
  void aSourceOfAnotherClusterNeedsItsOption(String kind) throws Exception {
    start("staging", "backup");
    put("/a", "staging");
    String line = "/a --revision 2 --overwrite --yes" + source(kind);
    stop();
    start("production", "other");
    put("/a", "production");
    assertHas(undo(1, line), "another cluster: it names none");
    assertEquals(Map.of("/a", "production"), stored());
    undo(0, line + " --other-cluster");
    assertEquals(Map.of("/a", "staging"), stored());
  }

  @Test
  void noValueComesFromTheHistoryThatARestoreHasDropped() throws Exception {
    start("one", "backup");
    long before = put("/a", "kept");
    delete("/a");
    long restored = revision;
    put("/a", "dropped");
    put("/b", "dropped");
    String source = restore(restored);

    assertHas(
        undo(0, "/ --last-values --yes " + source + " --revision " + before),
        "takes no values from them");
    assertEquals(Map.of("/a", "kept"), stored());
  }

  @Test
  void aRestoreThatDroppedNothingNeedsNoOption() throws Exception {
    start("one", "backup");
    long before = put("/a", "kept");
    delete("/a");
    String source = restore(put("/b", "later"));

    assertHas(undo(0, "/a --yes " + source + " --revision " + before), "was restored or recovered");
    assertEquals(Map.of("/a", "kept", "/b", "later"), stored());
  }

  /// Replaces the member by a restored one that continues the backup, and returns the backup's
  /// flag.
  private String restore(long target) throws Exception {
    awaitBackup();
    stop();
    Path data = folder.resolve("restored");
    String url = folder.resolve("backup").toString();
    String source = "--backup-url=" + url;
    List<String> line =
        List.of(
            "backup",
            "restore",
            "--take-over",
            source,
            "--data-dir=" + data,
            "--revision=" + target);
    PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream(), true, UTF_8);
    assertEquals(0, new Etcdutl(nowhere, nowhere).run(line));
    server =
        EtcdServer.builder().dataDir(data).settings(all -> all.backup(at -> at.url(url))).start();
    client = Client.open(server.endpoint());
    put("other", "");
    awaitBackup();
    delete("other");
    return source;
  }

  /// Returns the flags of a source. A compaction leaves a snapshot or a backup as the only one.
  private String source(String kind) throws Exception {
    if (kind.equals("history")) {
      return "";
    }
    awaitBackup();
    Path file = folder.resolve(kind);
    if (kind.equals("snapshot")) {
      try (SnapshotReader in = client.maintenance().snapshot();
          OutputStream out = Files.newOutputStream(file)) {
        in.transferTo(out);
      }
    }
    client.kv().compact(revision, true).join();
    return (kind.equals("backup") ? " --backup-url=" : " --snapshot-file=") + file;
  }

  private static String object(String kind, String metadata) {
    return "{'apiVersion':'v1','kind':'%s','metadata':{%s}}"
        .formatted(kind, metadata)
        .replace("'", "\"");
  }

  private long put(String key, String value) {
    revision =
        client
            .kv()
            .put(PutRequest.of(copyFromUtf8(key), copyFromUtf8(value)))
            .join()
            .header()
            .revision();
    return revision;
  }

  private void delete(String prefix) {
    revision =
        client
            .kv()
            .delete(DeleteRequest.of(KeyRange.prefix(copyFromUtf8(prefix))))
            .join()
            .header()
            .revision();
  }

  private Map<String, String> stored() {
    return client.kv().get(GetRequest.of(KeyRange.prefix(copyFromUtf8("/")))).join().kvs().stream()
        .collect(
            Collectors.toMap(
                pair -> pair.key().toStringUtf8(), pair -> pair.value().toStringUtf8()));
  }

  private String undo(int status, String arguments) {
    ByteArrayOutputStream said = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(said, true, UTF_8);
    String line =
        "undo %s --command-timeout=1m --endpoints=%s --scratch-dir=%s"
            .formatted(arguments, server.endpoint(), folder);
    assertEquals(
        status, new Etcdutl(out, out).run(List.of(line.split(" "))), () -> said.toString(UTF_8));
    return said.toString(UTF_8);
  }

  private static void assertHas(String text, String... patterns) {
    for (String pattern : patterns) {
      assertTrue(Pattern.compile(pattern).matcher(text).find(), pattern + " is not in\n" + text);
    }
  }
}
