package dev.etcdj.etcdutl.command.undo;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.client.Client;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.server.embed.EtcdServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: `undo` says so when its plan would not bring back what the operator has lost.
/// Method: the command and a real member.
class UndoWarningsTest {
  private static final String NAMESPACE =
      "{\"apiVersion\":\"v1\",\"kind\":\"Namespace\",\"metadata\":{%s}}";

  @TempDir private Path folder;
  private EtcdServer server;
  private Client client;

  @BeforeEach
  void start() throws Exception {
    server =
        EtcdServer.builder()
            .settings(all -> all.storage(storage -> storage.unsafeNoFsync(true)))
            .start();
    client = Client.open(server.endpoint());
  }

  @AfterEach
  void stop() {
    client.close();
    server.close();
  }

  @Test
  void aNamespaceWhoseDeletionBeganBeforeTheHistoryNeedsAnotherSource() {
    put("/registry/namespaces/shop", NAMESPACE.formatted(""));
    put("/registry/secrets/shop/a", "secret");
    long before = put("/registry/pods/shop/a", "pod");
    put(
        "/registry/namespaces/shop",
        NAMESPACE.formatted("\"deletionTimestamp\":\"2026-01-01T00:00:00Z\""));
    long during = delete("/registry/secrets/");
    client.kv().compact(during, true).join();
    delete("/registry/pods/");

    String line = "--namespace shop --overwrite --yes --revision " + during;
    assertUndo(line + " --last-values", 1, "give --revision " + before + " with --backup-url");
    assertUndo(line, 0, "The namespace stays marked", "Written: 1 created");
  }

  @Test
  void aSecondDeleteDoesNotHideTheValueOfTheFirst() {
    put("/once", "mine");
    put("/same", "mine");
    long before = put("/twice", "mine");
    delete("/");
    put("/same", "mine");
    put("/twice", "default");
    delete("/");

    assertUndo(
        "/ --last-values --revision 2",
        1,
        "deleted more than once  /twice",
        "Deleted more than once: 1 key.",
        "--revision " + before + " without --last-values");
  }

  @Test
  void keysThatWereDeletedAfterTheMistakeStayDeleted() {
    put("/app/lost", "1");
    put("/other", "1");
    long before = put("/app/redone", "1");
    long mistake = delete("/app/");
    put("/app/job", "1");
    put("/app/redone", "2");
    delete("/");

    assertUndo(
        "/ --last-values --revision " + before + " --through-revision " + mistake,
        1,
        "create  /app/lost",
        "Plan: 1 to create",
        "Left out: 3 keys deleted after --through-revision");
  }

  @Test
  void aDeletionThatTheMistakeHasBegunBelongsToIt() {
    String marked = NAMESPACE.formatted("\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"");
    put("/registry/namespaces/shop", NAMESPACE.formatted(""));
    put("/registry/secrets/shop/a", "secret");
    put("/registry/pods/shop/slow", NAMESPACE.formatted(""));
    long before = put("/registry/pods/shop/a", "pod");
    put("/registry/namespaces/shop", marked);
    put("/registry/pods/shop/slow", marked);
    long last = delete("/registry/pods/shop/a");
    delete("/registry/");
    put("/registry/pods/shop/later", "pod");
    delete("/registry/");

    String line = " --last-values --revision " + before + " --through-revision " + last;
    assertUndo("/registry/pods/" + line, 1, "Plan: 2 to create", "1 key deleted after");
    assertUndo("--namespace shop" + line, 1, "Plan: 4 to create", "1 key deleted after");
  }

  @Test
  void aKeyWithALeaseIsListedBehindManyOthers() {
    for (int i = 0; i < 22; i++) {
      put("/a" + i, "1");
    }
    long before = lock("/lock");
    delete("/");

    assertUndo("/ --leased --revision " + before, 1, "with a lease: create  /lock");
  }

  @Test
  void noLockChangesItsHolder() {
    lock("/passed-on");
    long before = lock("/released");
    delete("/");
    lock("/passed-on");
    lock("/taken");

    for (String flags : List.of("--overwrite --delete", "--overwrite --last-values")) {
      assertUndo(
          "/ --yes --revision " + before + " " + flags, 0, "with a lease", "nothing to write");
    }
    assertUndo(
        "/ --leased --overwrite --delete --revision " + before,
        1,
        "Plan: 1 to create, 1 to change, 1 to delete");
  }

  /// The flags are those that `doctor` prints.
  @Test
  void aSecondUndoOfANamespaceKeepsTheLaterWrites() {
    String marked = NAMESPACE.formatted("\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"");
    put("/registry/namespaces/shop", NAMESPACE.formatted(""));
    put("/registry/configmaps/shop/a", "first");
    put("/registry/pods/shop/gone", NAMESPACE.formatted(""));
    long before = put("/registry/pods/shop/slow", NAMESPACE.formatted(""));
    put("/registry/namespaces/shop", marked);
    put("/registry/pods/shop/slow", marked);
    delete("/registry/pods/shop/gone");
    long last = delete("/registry/configmaps/");
    String line =
        "--yes --revision %s --through-revision %s --last-values --namespace shop"
            .formatted(before, last);
    assertUndo(line, 0, "Written: 2 created, 2 changed");

    put("/registry/configmaps/shop/a", "updated");
    put("/registry/pods/shop/gone", marked);
    put("/registry/pods/shop/slow", marked);
    assertUndo(line, 0, "nothing to write");
  }

  @Test
  void aRevertLeavesWhatWasWrittenSinceEvenWithTheSameValue() throws Exception {
    put("/again", "1");
    long before = put("/untouched", "1");
    delete("/");
    put("/new", "1");
    put("/queue", "1");
    assertUndo("/ --delete --yes --revision " + before, 0, "2 created, 0 changed, 2 deleted");
    delete("/again");
    put("/again", "1");
    put("/queue", "2");
    delete("/queue");

    try (Stream<Path> files = Files.list(folder)) {
      Path plan = files.filter(file -> file.toString().endsWith(".plan")).findAny().orElseThrow();
      assertUndo(
          "--revert " + plan,
          1,
          "changed meanwhile  /again",
          "changed meanwhile  /queue",
          "Plan: 1 to create, 0 to change, 1 to delete");
    }
  }

  @Test
  void anEmptyPlanSaysWhatToCheck() {
    put("/app/a", "1");
    long before = put("/app/b", "1");
    long after = delete("/app/b");

    assertUndo("/ap/ --revision " + before, 0, "No key matches");
    assertUndo("/app/ --match typo --revision " + before, 0, "No key matches");
    assertUndo("/app/ --revision " + after, 0, "still missing, choose an earlier state");
  }

  @Test
  void aMistypedBackupUrlIsNamedAsACause() {
    assertUndo("/ --revision 1 --backup-url " + folder.resolve("typo"), 1, "check --backup-url");
  }

  private long put(String key, String value) {
    PutRequest request = PutRequest.of(copyFromUtf8(key), copyFromUtf8(value));
    return client.kv().put(request).join().header().revision();
  }

  private long lock(String key) {
    long lease = client.lease().grant(600).join().id();
    PutRequest request = PutRequest.of(copyFromUtf8(key), copyFromUtf8("")).withLease(lease);
    return client.kv().put(request).join().header().revision();
  }

  private long delete(String prefix) {
    DeleteRequest request = DeleteRequest.of(KeyRange.prefix(copyFromUtf8(prefix)));
    return client.kv().delete(request).join().header().revision();
  }

  private void assertUndo(String arguments, int status, String... texts) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, UTF_8);
    String line =
        "undo %s --command-timeout=1m --endpoints=%s --scratch-dir=%s"
            .formatted(arguments, server.endpoint(), folder);
    int actual = new Etcdutl(out, out).run(List.of(line.split(" ")));
    String output = bytes.toString(UTF_8);
    assertEquals(status, actual, output);
    for (String text : texts) {
      assertTrue(output.contains(text), text + " is not in\n" + output);
    }
  }
}
