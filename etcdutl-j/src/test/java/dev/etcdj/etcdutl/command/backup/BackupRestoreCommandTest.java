package dev.etcdj.etcdutl.command.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.server.backup.archive.ClaimFiles;
import dev.etcdj.server.backup.archive.TimelineClaim;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.embed.EtcdServer;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantees: a backup of any format can be restored to any point, and damage is named with the
/// last point that can be reached. `testing/kit/formats/make-backup` made the fixtures, and printed
/// their hashes.
class BackupRestoreCommandTest {
  private static final Path FIXTURES = Path.of("src/test/resources/dev/etcdj/etcdutl");

  /// The log objects that hold revisions 5 and 7.
  private static final String REVISION_5 = "log/0000000000000006";

  private static final String REVISION_7 = "log/0000000000000008";

  @TempDir Path folder;
  private Path backup;
  private Path file;

  @BeforeEach
  void copyFixture() throws IOException {
    file = folder.resolve("restored.db");
    use("backup-1");
  }

  private void use(String name) throws IOException {
    Path fixture = FIXTURES.resolve(name);
    backup = Files.createTempDirectory(folder, name).resolve("backup");
    try (Stream<Path> all = Files.walk(fixture)) {
      for (Path path : all.toList()) {
        Files.copy(path, backup.resolve(fixture.relativize(path)));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "backup-1, 514582051",
    "backup-1-plain, 2883770031",
    "backup-1-encrypted, 3276470413",
    "backup-2, 524547809",
    "backup-2-plain, 1156187929",
    "backup-2-encrypted, 2525931577",
    "backup-0.3.0, 3781256745"
  })
  void theNewestStateHasTheHashOfTheMemberThatWroteIt(String fixture, long hash)
      throws IOException {
    use(fixture);
    assertHas("\"to\":{\"timeline\":1,\"revision\":7,", backup(0, "verify", "-w", "json"));
    assertHas("Restored revision 7 of timeline 1", restore(0));
    assertEquals(hash + ", 7, 3\n", run(0, List.of("hashkv", file.toString())));
    String dataDir = folder.resolve("member").toString();
    run(0, List.of("snapshot", "restore", file.toString(), "--data-dir", dataDir));
    assertHas("holds a member", backup(1, "restore", "--copy", "--data-dir", dataDir));
  }

  @Test
  void revisionZeroIsTheNewestState() {
    assertHas("Restored revision 7 ", restore(0, "--revision=0"));
  }

  @Test
  void aTimeGivesTheRevisionOfThatTime() throws IOException {
    String time =
        restore(0, "--revision", "4").replaceAll("(?s).*Restored [^(]*\\((.*?)\\).*", "$1");
    Files.delete(file);
    assertHas("Restored revision 4 ", restore(0, "--time", time));
  }

  @Test
  void aRestoreSaysItsAgeAndWhatLiesBeyond() throws IOException {
    String text = restore(0, "--revision", "4");
    assertTrue(text.matches("(?s).*That state is [0-9hms]+ (old|ahead).*"), text);
    assertHas("Beyond it, the backup's log goes on to revision 7 ", text);
    Files.delete(file);
    assertHas(",\"beyond\":null,\"newRevision\":7}", restore(0, "-w", "json"));
  }

  @Test
  void aDataDirectoryGetsARevisionAboveAllThatTheBackupKnows() throws IOException {
    Files.createDirectory(backup.resolve("revisions"));
    Files.createFile(backup.resolve("revisions/0008000000000000007"));
    assertHas("raised to 8000001000000007,", restoreDir(0, "alone", "--revision=4"));
    assertEquals("8000001000000007, 8000001000000007\n", revisions("alone"));

    String two = "--initial-cluster=default=http://localhost:2380,b=http://localhost:2381";
    restoreDir(0, "first", "--revision=4", two);
    assertEquals("8000002000000007, 8000002000000007\n", revisions("first"));
    assertHas("each member another state", restoreDir(128, "second", "--time=10m", two));

    restoreDir(0, "exact", "--bump-revision=0");
    assertEquals("7, 3\n", revisions("exact"));
    assertEquals(TimelineClaim.Kind.RESTORED, claim("alone"));
  }

  private TimelineClaim.Kind claim(String name) throws IOException {
    return new ClaimFiles(new DataDir(folder.resolve(name)), backup.toUri())
        .read()
        .getFirst()
        .kind();
  }

  @Test
  void severalMembersGetOneRevisionAndTheirSecondRestoreAHigherOne() {
    long first = restoreOneOfTwo("a", "a1");
    assertEquals(first, restoreOneOfTwo("b", "b1"));
    long second = restoreOneOfTwo("b", "b2");
    assertEquals(second, restoreOneOfTwo("a", "a2"));
    assertTrue(RecoveryRevision.isLater(second, first) && second < RecoveryRevision.LIMIT);
  }

  @Test
  void aMemberGetsTheRevisionThatAnEarlierReleaseGaveItsPeer() throws IOException {
    use("backup-0.3.0");
    assertHas(
        "raised to 1578266527350,",
        restoreDir(
            0,
            "b",
            "--name=b",
            "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2",
            "--initial-advertise-peer-urls=http://127.0.0.1:2"));
  }

  @Test
  void emptyMembersFormNoClusterOnABackupThatWasJustRestored() throws IOException {
    use("backup-0.3.0");
    Exception refusal =
        assertThrows(
            Exception.class,
            () ->
                EtcdServer.builder()
                    .settings(all -> all.backup(at -> at.url(backup.toString())))
                    .startCluster(2)
                    .close());
    assertHas("its backup has writes", refusal.getMessage());
  }

  private long restoreOneOfTwo(String name, String dir) {
    String text =
        restoreDir(
            0,
            dir,
            "--name=" + name,
            "--initial-cluster=a=http://a:1,b=http://b:1",
            "--initial-advertise-peer-urls=http://" + name + ":1");
    assertHas("The take-over is recorded", text);
    return compactRevision(dir);
  }

  private long compactRevision(String dir) {
    return Long.parseLong(revisions(dir).split(", ", 2)[1].strip());
  }

  @Test
  void aSnapshotFileIsRestoredByTheSameRuleBesideDataThatWasSetAside() {
    restore(0);
    restoreDir(0, "m", "--bump-revision=0");
    String dataDir = "--data-dir=" + folder.resolve("m");
    List<String> line =
        List.of("snapshot", "restore", file.toString(), dataDir, "--raise-revision");
    assertHas("not empty", run(1, line));
    assertHas("would take the revision back", run(0, List.of("set-aside", dataDir)));
    long least = RecoveryRevision.above(7, System.currentTimeMillis());
    run(0, line);
    assertTrue(compactRevision("m") >= least && compactRevision("m") < RecoveryRevision.LIMIT);
  }

  @Test
  void verifyRestoresToScratchSpaceAndComparesTheHash() throws IOException {
    String scratch = Files.createDirectory(folder.resolve("scratch")).toString();
    assertHas("has no hash to compare", backup(0, "verify", "--restore", "--scratch-dir", scratch));
    use("backup-2");
    String text = backup(0, "verify", "--restore", "--scratch-dir", scratch);
    assertHas("Its hash is 524547809, with compact revision 3.", text);
    assertHas("the restore has the same hash as the cluster had", text);
    Files.delete(Path.of(scratch));
    assertHas("is not a directory", backup(1, "verify", "--restore", "--scratch-dir", scratch));
  }

  private String restoreDir(int status, String name, String... flags) {
    boolean isCopy = List.of(flags).contains("--bump-revision=0");
    Stream<String> command =
        Stream.of(
            "restore", isCopy ? "--copy" : "--take-over", "--data-dir=" + folder.resolve(name));
    return backup(status, Stream.concat(command, Stream.of(flags)).toArray(String[]::new));
  }

  /// Returns the revision and the compact revision of a data directory.
  private String revisions(String name) {
    String store = folder.resolve(name).resolve("member/snap/db").toString();
    return run(0, List.of("hashkv", store)).split(", ", 2)[1];
  }

  @Test
  void aTargetOutsideTheBackupIsRefused() {
    assertHas("can be reached is revision 7 ", restore(1, "--revision", "8"));
    assertHas("can be reached is revision 7 ", restore(1, "--time", "2999-01-01T00:00:00Z"));
    assertHas("the oldest one is at revision 1 ", restore(1, "--time", "2000-01-01T00:00:00Z"));
    assertHas("--time must be", restore(128, "--time", "yesterday"));
    assertHas("--time must be", restore(128, "--time", ""));
    assertHas("either --data-dir or --snapshot-file", backup(128, "restore"));
  }

  @Test
  void aMissingObjectIsNamedAndTheStateBeforeItIsRestored() throws IOException {
    Files.delete(backup.resolve(REVISION_5));
    Path dataDir = folder.resolve("member");
    for (String text :
        List.of(
            backup(1, "verify"),
            backup(1, "restore", "--copy", "--data-dir", dataDir.toString()))) {
      assertHas("object " + REVISION_5 + " is missing", text);
      assertHas("can be reached is revision 4 ", text);
    }
    assertFalse(Files.exists(dataDir));
    assertHas("Restored revision 4 ", restore(0, "--revision", "4", "--restore-users"));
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
    if (Files.exists(backup.resolve("key"))) {
      line.add("--backup-encryption-key-file=" + backup.resolve("key"));
    }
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
