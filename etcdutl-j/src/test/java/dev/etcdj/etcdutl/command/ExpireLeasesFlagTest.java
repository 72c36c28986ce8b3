package dev.etcdj.etcdutl.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.etcdj.etcdutl.Etcdutl;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: each recovery takes `--expire-leases`, and all restores of one state give the same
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
    run("backup", "restore", backup, "--data-dir", path("third"), "--bump-revision=0", EXPIRE);
    assertEquals(expected, run("hashkv", path("third/member/snap/db")));
    run("backup", "restore", backup, "--snapshot-file", path("fourth.db"), EXPIRE);
    assertEquals(expected, run("hashkv", path("fourth.db")));
  }

  @Test
  void aStoppedMemberIsMarkedWithTheOption() throws IOException {
    run("snapshot", "restore", snapshot, "--data-dir", path("member"));
    run("recover-quorum", "--data-dir", path("member"), "--force", EXPIRE);
    assertEquals(
        "0 expire-leases\n", Files.readString(folder.resolve("member/member/snap/recovering")));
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
