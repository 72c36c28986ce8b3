package dev.etcdj.etcdutl.command.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.RestorePlan;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import dev.etcdj.server.backup.store.DirectoryStore;
import dev.etcdj.server.embed.EtcdServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: neither a restore nor the objects of a backup give access that the operator has
/// withdrawn, or never gave.
///
/// Method: after revision 2, a real member deletes a user and a role and changes root's password.
@Timeout(60)
class RestoredAccessTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir Path folder;
  private Path url;
  private Backup backup;
  private String token;

  @BeforeEach
  void withdrawAccess() throws Exception {
    url = folder.resolve("backup");
    backup = new Backup(new DirectoryStore(url), null);
    try (EtcdServer server =
            EtcdServer.builder()
                .settings(all -> all.backup(at -> at.url(url.toString())))
                .settings(all -> all.auth(auth -> auth.bcryptCost(4)))
                .start();
        Client anybody = Client.open(server.endpoint());
        Client root = open(server, "old")) {
      while (backup.newest().isEmpty()) {
        Thread.sleep(20);
      }
      anybody.auth().addUser("root", "old").get();
      anybody.auth().grantRole("root", "root").get();
      anybody.auth().addUser("leaver", "pw").get();
      anybody.auth().addRole("gone").get();
      anybody.auth().enable().get();
      root.kv().put(KEY, ByteString.copyFromUtf8("early")).get();
      root.kv().put(KEY, ByteString.copyFromUtf8("late")).get();
      root.auth().deleteUser("leaver").get();
      root.auth().deleteRole("gone").get();
      root.auth().changePassword("root", "new").get();
      token = anybody.auth().authenticate("root", "new").get();
    }
  }

  @Test
  void anEarlierStateHasTheNewestUsersUnlessTheirsAreAskedFor() throws Exception {
    restore(0, "kept", "--take-over");
    assertRestored("kept", "new", List.of("root"), List.of());
    restore(0, "asked", "--copy", "--restore-users");
    assertRestored("asked", "old", List.of("leaver", "root"), List.of("gone"));
  }

  @Test
  void aStateFromBeforeAuthenticationWasEnabledNeedsALogin() throws Exception {
    restore(0, "data", "--copy", "--revision=1");
    try (EtcdServer server = EtcdServer.builder().dataDir(folder.resolve("data")).start();
        Client root = open(server, "new")) {
      assertTrue(root.auth().status().get().enabled());
      assertEquals(List.of(), root.kv().get(KEY).get().kvs());
    }
  }

  @Test
  void aRestoreRefusesWhileDamageMayHideAChangeOfUsers() throws IOException {
    long next = backup.logSequences(0).getLast() + 1;
    Files.write(url.resolve("log/%016d".formatted(next)), new byte[10]);
    assertTrue(restore(1, "data", "--copy").contains("add --restore-users"));
    restore(0, "data", "--copy", "--restore-users");
  }

  @Test
  void keysThatNeededALoginAreNotRestoredWithoutOne() throws Exception {
    restore(0, "later", "--take-over");
    try (EtcdServer server =
            EtcdServer.builder()
                .dataDir(folder.resolve("later"))
                .settings(all -> all.backup(at -> at.url(url.toString())))
                .start();
        Client root = open(server, "new")) {
      while (backup.newest().orElseThrow().timeline() == 1) {
        Thread.sleep(20);
      }
      root.auth().disable().get();
    }
    assertTrue(restore(1, "data", "--copy").contains("authentication is enabled in the restored"));
    restore(0, "data", "--copy", "--restore-users");
    assertRestored("data", "old", List.of("leaver", "root"), List.of("gone"));
  }

  @Test
  void theLogHasALoginButNotItsToken() throws IOException {
    StringBuilder entries = new StringBuilder();
    var _ =
        new RestorePlan(backup, RestoreTarget.at(backup.newest().orElseThrow()))
            .run(
                new RestorePlan.Sink() {
                  @Override
                  public OutputStream download(SnapshotManifest snapshot) {
                    return OutputStream.nullOutputStream();
                  }

                  @Override
                  public void load(SnapshotManifest snapshot) {}

                  @Override
                  public long apply(BackupEntry next) {
                    entries.append(new String(next.entry().data().unsafeArray(), ISO_8859_1));
                    return next.revision();
                  }
                });
    String[] secretAndIndex = token.split("\\.", 2);
    assertTrue(backup.newest().orElseThrow().index() >= Long.parseLong(secretAndIndex[1]));
    assertFalse(entries.toString().contains(secretAndIndex[0]));
  }

  private void assertRestored(String dir, String password, List<String> users, List<String> roles)
      throws Exception {
    try (EtcdServer server = EtcdServer.builder().dataDir(folder.resolve(dir)).start();
        Client root = open(server, password)) {
      assertTrue(root.auth().status().get().enabled());
      assertEquals(users, root.auth().users().get().users());
      assertEquals(roles, root.auth().roles().get().roles());
      assertEquals("early", root.kv().get(KEY).get().kvs().getFirst().value().toStringUtf8());
    }
  }

  private static Client open(EtcdServer server, String password) {
    return Client.open(
        ClientConfig.builder().endpoints(server.endpoint()).user("root", password).build());
  }

  private String restore(int status, String dir, String... flags) {
    List<String> line = new ArrayList<>(List.of("backup", "restore", "--revision=2"));
    line.addAll(List.of("--backup-url=" + url, "--data-dir=" + folder.resolve(dir)));
    line.addAll(List.of(flags));
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, UTF_8);
    assertEquals(status, new Etcdutl(out, out).run(line), () -> text.toString(UTF_8));
    return text.toString(UTF_8);
  }
}
