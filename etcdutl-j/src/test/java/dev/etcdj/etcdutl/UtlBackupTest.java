package dev.etcdj.etcdutl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees: a backup of format 1 can be restored to any point, and damage is named with the last
/// point that can be reached. `testing/formats/make-backup` made the fixture, and printed its hash.
class UtlBackupTest {
  private static final Path FIXTURE = Path.of("src/test/resources/dev/etcdj/etcdutl/backup-1");

  /// The log objects that hold revisions 5 and 7.
  private static final String REVISION_5 = "log/0000000000000006";

  private static final String REVISION_7 = "log/0000000000000008";

  @TempDir Path folder;
  private Path backup;
  private Path file;

  @BeforeEach
  void copyFixture() throws IOException {
    backup = folder.resolve("backup");
    file = folder.resolve("restored.db");
    try (Stream<Path> all = Files.walk(FIXTURE)) {
      for (Path path : all.toList()) {
        Files.copy(path, backup.resolve(FIXTURE.relativize(path)));
      }
    }
  }

  @Test
  void theNewestStateHasTheHashOfTheMemberThatWroteIt() {
    assertHas("\"to\":{\"timeline\":1,\"revision\":7,", backup(0, "verify", "-w", "json"));
    assertHas("Restored revision 7 of timeline 1", restore(0));
    assertEquals("514582051, 7, 3\n", run(0, List.of("hashkv", file.toString())));
    String dataDir = folder.resolve("member").toString();
    run(0, List.of("snapshot", "restore", file.toString(), "--data-dir", dataDir));
    assertHas("holds a member", backup(1, "restore", "--data-dir", dataDir));
  }

  @Test
  void aTimeGivesTheRevisionOfThatTime() throws IOException {
    String time = restore(0, "--revision", "4").replaceAll("(?s).*\\((.*)\\)\n", "$1");
    Files.delete(file);
    assertHas("Restored revision 4 ", restore(0, "--time", time));
  }

  @Test
  void aTargetOutsideTheBackupIsRefused() {
    assertHas("can be reached is revision 7 ", restore(1, "--revision", "8"));
    assertHas("can be reached is revision 7 ", restore(1, "--time", "2999-01-01T00:00:00Z"));
    assertHas("the oldest one is at revision 1 ", restore(1, "--time", "2000-01-01T00:00:00Z"));
    assertHas("--time must be", restore(128, "--time", "yesterday"));
    assertHas("either --data-dir or --snapshot-file", backup(128, "restore"));
  }

  @Test
  void aMissingObjectIsNamedAndTheStateBeforeItIsRestored() throws IOException {
    Files.delete(backup.resolve(REVISION_5));
    Path dataDir = folder.resolve("member");
    for (String text :
        List.of(backup(1, "verify"), backup(1, "restore", "--data-dir", dataDir.toString()))) {
      assertHas("object " + REVISION_5 + " is missing", text);
      assertHas("can be reached is revision 4 ", text);
    }
    assertFalse(Files.exists(dataDir));
    assertHas("Restored revision 4 ", restore(0, "--revision", "4"));
  }

  @Test
  void aDamagedLastObjectIsNotTakenForTheEnd() throws IOException {
    Files.write(backup.resolve(REVISION_7), new byte[10]);
    String text = restore(1);
    assertHas("object " + REVISION_7 + " is damaged", text);
    assertHas("can be reached is revision 6 ", text);
  }

  private String restore(int status, String... flags) {
    Stream<String> command = Stream.of("restore", "--snapshot-file", file.toString());
    return backup(status, Stream.concat(command, Stream.of(flags)).toArray(String[]::new));
  }

  private String backup(int status, String... words) {
    List<String> line = new ArrayList<>(List.of("backup", "--backup-url=" + backup.toUri()));
    line.add("--backup-encryption-key-file=" + backup.resolve("key"));
    line.addAll(List.of(words));
    return run(status, line);
  }

  private static String run(int status, List<String> line) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, UTF_8);
    assertEquals(status, new Etcdutl(out, out).run(line), () -> text.toString(UTF_8));
    return text.toString(UTF_8);
  }

  private static void assertHas(String expected, String text) {
    assertTrue(text.contains(expected), text);
  }
}
