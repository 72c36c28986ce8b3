package dev.etcdj.etcdutl.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.server.durable.StoreMap;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a restore that raises the revision or has `--expire-leases` expires the leases,
/// unless it has only etcd's flags. All restores of one state give the same
/// keys, as the members of a cluster need. Method: the hash of the keys covers their lease IDs.
class ExpireLeasesFlagTest {
  private static final Path FIXTURE =
      Path.of("src/test/resources/dev/etcdj/etcdutl/backup-2-plain");
  private static final String EXPIRE = "--expire-leases";

  @TempDir Path folder;
  private String backup;
  private String snapshot;

  @BeforeEach
  void restoreToASnapshot() throws IOException {
    Path copy = folder.resolve("backup");
    try (Stream<Path> all = Files.walk(FIXTURE)) {
      for (Path path : all.toList()) {
        Files.copy(path, copy.resolve(FIXTURE.relativize(path)));
      }
    }
    backup = "--backup-url=" + copy.toUri();
    snapshot = path("plain.db");
    run("backup", "restore", backup, "--snapshot-file", snapshot);
  }

  @Test
  void allRestoresGiveTheKeysTheSameNewLeases() {
    run("snapshot", "restore", snapshot, "--data-dir", path("first"), EXPIRE);
    String expected = run("hashkv", path("first/member/snap/db"));
    assertNotEquals(run("hashkv", snapshot), expected);

    run("snapshot", "restore", snapshot, "--data-dir", path("second"), EXPIRE);
    assertEquals(expected, run("hashkv", path("second/member/snap/db")));
    run(
        "backup",
        "restore",
        backup,
        "--copy",
        "--data-dir",
        path("third"),
        "--bump-revision=0",
        EXPIRE);
    assertEquals(expected, run("hashkv", path("third/member/snap/db")));
    run("backup", "restore", backup, "--snapshot-file", path("fourth.db"), EXPIRE);
    assertEquals(expected, run("hashkv", path("fourth.db")));
  }

  @Test
  void theLeasesGetNewIdsWhereverOurCommandsRaiseTheRevision() {
    run("snapshot", "restore", snapshot, "--data-dir", path("kept"));
    List<String> old = leaseIds("kept");
    assertEquals(1, old.size());
    String bump = "--bump-revision=9";
    run("snapshot", "restore", snapshot, "--data-dir", path("etcd"), bump, "--mark-compacted");
    assertEquals(old, leaseIds("etcd"));

    run("snapshot", "restore", snapshot, "--data-dir", path("raised"), "--raise-revision");
    assertNotEquals(old, leaseIds("raised"));
    for (String role : List.of("copy", "take-over")) {
      run("backup", "restore", backup, "--data-dir", path(role), "--" + role);
      assertEquals(leaseIds("raised"), leaseIds(role));
    }
  }

  private List<String> leaseIds(String dataDir) {
    List<String> ids = new ArrayList<>();
    Path snap = folder.resolve(dataDir).resolve("member/snap");
    LmdbOptions lmdb = StoreMap.forFile(snap.resolve("db"));
    try (Backend store = LmdbBackend.open(snap, lmdb, BackendOptions.of(() -> 0, () -> {}));
        ReadView view = store.read()) {
      StoreSnapshot.forEachRow(view, Bucket.LEASE, (id, _) -> ids.add(Arrays.toString(id)));
    }
    return ids;
  }

  private String path(String name) {
    return folder.resolve(name).toString();
  }

  private static String run(String... words) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, UTF_8);
    assertEquals(0, new Etcdutl(out, out).run(List.of(words)), () -> text.toString(UTF_8));
    return text.toString(UTF_8);
  }
}
