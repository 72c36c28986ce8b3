package dev.etcdj.etcdutl.command.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.backup.archive.TakeOver;
import dev.etcdj.server.backup.store.DirectoryStore;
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

/// Guarantee: only a `backup restore --take-over` that succeeds writes the record, and `unfence`
/// lifts a mark. The first commit with that option wrote `takeover-1` into `backup-2-plain`.
class TakeOverCommandTest {
  private static final Path FIXTURES = Path.of("src/test/resources/dev/etcdj/etcdutl");

  @TempDir Path folder;
  private Path url;
  private Path dataDir;
  private Backup backup;

  @BeforeEach
  void copyFixture() throws IOException {
    url = folder.resolve("backup");
    dataDir = folder.resolve("data");
    Path fixture = FIXTURES.resolve("backup-2-plain");
    try (Stream<Path> all = Files.walk(fixture)) {
      for (Path path : all.toList()) {
        Files.copy(path, url.resolve(fixture.relativize(path)));
      }
    }
    backup = new Backup(new DirectoryStore(url), null);
  }

  @Test
  void aTakeOverNamesTheTimelineAndTheNewRevision() throws IOException {
    String text = restore(0, "--take-over", "--data-dir=" + dataDir);
    TakeOver record = TakeOver.read(backup);
    assertNotNull(record);
    assertHas("raised to " + record.revision(), text);
    assertEquals(List.of(backup.newestHeader().timelineId()), record.timelineIds());
    run(0, "backup", "verify", "--backup-url=" + url);
  }

  @Test
  void theLastMemberJoinsTheTakeOverOfAMajorityThatRunsAlready() throws IOException {
    restoreOneOfThree("a", "a", "--revision=2");
    restoreOneOfThree("b", "b", "--revision=2");
    TakeOver record = TakeOver.read(backup);
    assertNotNull(record);
    // As their first write would, this takes the backup's highest revision beyond theirs.
    BackupRevisions.reserve(backup, record.revision() + 1);

    String refusal = restore(1, oneOfThree("c", "c"));
    assertHas("restore every member with --revision=7 --timeline=1", refusal);
    String text = restoreOneOfThree("c", "c", "--revision=2");
    assertHas("Restored revision 2 ", text);
    assertHas("raised to " + record.revision(), text);
    assertEquals(record, TakeOver.read(backup));

    restoreOneOfThree("c", "again");
    assertNotEquals(record, TakeOver.read(backup));
  }

  @Test
  void theMembersOfACopyGetOneRevisionAndWriteNothing() throws IOException {
    List<Path> before = files();
    for (String name : List.of("a", "b")) {
      String[] flags = oneOfThree(name, name);
      flags[0] = "--copy";
      assertHas("raised to 2000000000,", restore(0, flags));
    }
    assertEquals(before, files());
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> all = Files.walk(url)) {
      return all.sorted().toList();
    }
  }

  @Test
  void aRemovedMemberStaysFencedThroughRepeatedSetAsides() throws IOException {
    String toDir = "--data-dir=" + dataDir;
    Path snap = Files.createDirectories(dataDir.resolve("member/snap"));
    Files.writeString(snap.resolve("fence"), "1 removed 0\n");
    run(0, "set-aside", toDir);
    run(0, "set-aside", toDir);
    assertHas("The fence is lifted", run(0, "unfence", toDir));
  }

  private String restoreOneOfThree(String name, String dir, String... more) {
    return restore(0, oneOfThree(name, dir, more));
  }

  private String[] oneOfThree(String name, String dir, String... more) {
    Stream<String> flags =
        Stream.of(
            "--take-over",
            "--data-dir=" + folder.resolve(dir),
            "--name=" + name,
            "--initial-cluster=a=http://a:1,b=http://b:1,c=http://c:1",
            "--initial-advertise-peer-urls=http://" + name + ":1");
    return Stream.concat(flags, Stream.of(more)).toArray(String[]::new);
  }

  @Test
  void aReplacedMemberStaysFencedThroughRepeatedSetAsides() throws IOException {
    String toDir = "--data-dir=" + dataDir;
    Path snap = Files.createDirectories(dataDir.resolve("member/snap"));
    Files.writeString(snap.resolve("fence"), "1 replaced 5\n");
    run(0, "set-aside", toDir);
    run(0, "set-aside", toDir);
    assertHas("The fence is lifted", run(0, "unfence", toDir));
    assertHas("holds no member", run(1, "unfence", toDir));
  }

  @Test
  void aRecordOfFormatOneIsRead() throws IOException {
    Path latest = Files.createDirectory(url.resolve("takeovers")).resolve("latest");
    Files.copy(FIXTURES.resolve("takeover-1"), latest);
    List<Long> timelines = List.of(backup.newestHeader().timelineId());
    assertEquals(
        new TakeOver(1582029348800L, 0x1c81dec4347c7d30L, timelines), TakeOver.read(backup));
  }

  @Test
  void drillsAndRestoresThatFailRecordNothing() throws IOException {
    String toDir = "--data-dir=" + dataDir;
    assertHas("needs --data-dir", restore(128, "--take-over", "--snapshot-file=" + dataDir));
    assertHas("no --bump-revision", restore(128, "--take-over", toDir, "--bump-revision=0"));
    restore(1, "--take-over", toDir, "--revision=99");
    assertHas("give either --take-over", restore(128, toDir));
    assertHas("give either --take-over", restore(128, "--take-over", "--copy", toDir));
    assertHas("This is a copy", restore(0, "--copy", toDir));
    assertHas("holds a member", restore(1, "--take-over", toDir));
    assertNull(TakeOver.read(backup));
  }

  @Test
  void aTakeOverThatCannotBeRecordedLeavesNoMember() throws IOException {
    Files.createFile(url.resolve("takeovers"));
    assertHas("cannot record the take-over", restore(1, "--take-over", "--data-dir=" + dataDir));
    assertFalse(Files.exists(dataDir));
  }

  @Test
  void unfenceSaysWhatItHasFound() throws IOException {
    String toDir = "--data-dir=" + dataDir;
    assertHas("holds no member", run(1, "unfence", toDir));
    Path mark = Files.createDirectories(dataDir.resolve("member/snap")).resolve("fence");
    Files.writeString(mark, "1 replaced 5\n");
    assertHas("Stop the cluster that has taken over", run(0, "unfence", toDir));
    assertHas("is not fenced", run(0, "unfence", toDir));
  }

  @Test
  void aReplacedMemberIsNotMarkedForRecovery() throws IOException {
    Path snap = Files.createDirectories(dataDir.resolve("member/snap"));
    Files.createFile(snap.resolve("db"));
    Files.writeString(snap.resolve("fence"), "1 replaced 5\n");
    run(1, "recover-quorum", "--force", "--data-dir=" + dataDir);
    assertFalse(Files.exists(snap.resolve("recovering")));
  }

  @Test
  void theMemberCanReadAMarkThatRootHasLifted() throws IOException {
    assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
    Path snap = Files.createDirectories(dataDir.resolve("member/snap"));
    Path mark = Files.writeString(snap.resolve("fence"), "1 replaced 5\n");
    Files.setAttribute(snap, "unix:uid", 12345);
    run(0, "unfence", "--data-dir=" + dataDir);
    assertEquals(Files.getOwner(snap), Files.getOwner(mark));
  }

  @Test
  void theMemberOwnsWhatRootMakesInItsDirectory() throws IOException {
    assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
    Files.setAttribute(Files.createDirectory(dataDir), "unix:uid", 12345);
    Path earlier = Files.createDirectory(dataDir.resolve("lost+found"));
    String toDir = "--data-dir=" + dataDir;
    restore(0, "--copy", toDir);
    assertRootOwnsOnly(earlier);
    run(0, "recover-quorum", "--force", toDir);
    assertRootOwnsOnly(earlier);
    run(0, "defrag", toDir);
    assertRootOwnsOnly(earlier);
    Files.writeString(dataDir.resolve("member/snap/fence"), "1 replaced 5\n");
    Files.setAttribute(dataDir.resolve("member/snap/fence"), "unix:uid", 12345);
    run(0, "set-aside", toDir);
    assertRootOwnsOnly(earlier);
  }

  private void assertRootOwnsOnly(Path earlier) throws IOException {
    try (Stream<Path> all = Files.walk(dataDir)) {
      for (Path path : all.toList()) {
        Object uid = Files.getAttribute(path, "unix:uid");
        assertEquals(path.equals(earlier) ? 0 : 12345, uid, path::toString);
      }
    }
  }

  private String restore(int status, String... flags) {
    Stream<String> command = Stream.of("backup", "restore", "--backup-url=" + url);
    return run(status, Stream.concat(command, Stream.of(flags)).toArray(String[]::new));
  }

  private static String run(int status, String... line) {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, UTF_8);
    assertEquals(status, new Etcdutl(out, out).run(List.of(line)), () -> text.toString(UTF_8));
    return text.toString(UTF_8);
  }

  private static void assertHas(String expected, String text) {
    assertTrue(text.contains(expected), text);
  }
}
