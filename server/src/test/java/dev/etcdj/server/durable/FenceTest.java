package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.Fence.Kind;
import dev.etcdj.server.durable.Fence.Mark;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a mark keeps its member out at every start until it is lifted. The first commit with
/// format 1 wrote the files in `fence-1`.
class FenceTest {
  private static final Path FIXTURES = Path.of("src/test/resources/dev/etcdj/server/fence-1");
  private static final long REVISION = 1_581_000_000_000L;

  private final FileStore files = new RealFileStore();
  private DataDir dir;
  private Path file;

  @BeforeEach
  void makeFolder(@TempDir Path folder) throws IOException {
    dir = new DataDir(folder);
    file = Files.createDirectories(dir.snap()).resolve("fence");
  }

  @Test
  void marksAreWrittenInFormatOne() throws Exception {
    save(Mark.REMOVED);
    assertFileIs("removed");
    assertEquals(Kind.REMOVED, Fence.lift(files, dir));
    save(new Mark(Kind.REPLACED, REVISION));
    assertFileIs("replaced");
    assertEquals(Kind.REPLACED, Fence.lift(files, dir));
    assertFileIs("lifted");
  }

  @Test
  void aReplacedMemberDoesNotStartEvenToContinueAlone() throws Exception {
    Files.copy(FIXTURES.resolve("replaced"), file);
    for (boolean recovers : new boolean[] {false, true}) {
      String text = refusal(recovers);
      assertTrue(text.contains("by another one, at revision " + REVISION), text);
      assertTrue(text.contains("set-aside --data-dir " + dir.root()), text);
      assertTrue(text.contains("unfence --data-dir " + dir.root()), text);
    }
  }

  @Test
  void aRemovedMemberKnowsItAtEachStartUntilItContinuesAlone() throws Exception {
    Files.copy(FIXTURES.resolve("removed"), file);
    Fence fence = Fence.open(files, dir, false);
    assertTrue(fence.isRaised() && fence.startedRemoved());
    assertFalse(Fence.open(files, dir, true).isRaised());
    assertFalse(Fence.open(files, dir, false).isRaised());
  }

  @Test
  void aLiftedMarkOverrulesOnlyItsOwnTakeOver() throws Exception {
    Files.copy(FIXTURES.resolve("lifted"), file);
    assertEquals(Kind.LIFTED, Fence.lift(files, dir));
    Fence fence = Fence.open(files, dir, false);
    assertFalse(fence.isRaised());
    assertTrue(fence.isLifted(REVISION));
    assertFalse(fence.isLifted(REVISION + 1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "1 replaced 15", "2 replaced 15\n"})
  void aMarkThatCannotBeUnderstoodKeepsTheMemberOutAndCanBeLifted(String text) throws Exception {
    Files.writeString(file, text);
    assertTrue(refusal(false).contains("unfence"));
    assertEquals(Kind.REPLACED, Fence.lift(files, dir));
    assertFalse(Fence.open(files, dir, false).isRaised());
  }

  @Test
  void aNewMemberDoesNotInheritAMark() throws Exception {
    Files.copy(FIXTURES.resolve("replaced"), file);
    assertFalse(Fence.anew(files, dir).isRaised());
    assertFalse(Files.exists(file));
  }

  @Test
  void aKeptMarkForbidsABootstrapUntilTheMemberHasData() throws Exception {
    ServerConfig alone = ServerConfig.builder().storage(c -> c.dataDir(dir.root())).build();
    Files.copy(FIXTURES.resolve("replaced"), file);
    assertEquals(new Mark(Kind.REPLACED, REVISION), Fence.keep(files, dir));
    assertEquals(Files.readString(file), Files.readString(dir.root().resolve("fence")));
    Files.delete(file);
    assertThrows(
        StartException.class, () -> SecondClusterCheck.requireNothingSetAside(alone, files));

    assertFalse(Fence.open(files, dir, false).isRaised());
    SecondClusterCheck.requireNothingSetAside(alone, files);
    Files.createFile(dir.removed());
    assertThrows(
        StartException.class, () -> SecondClusterCheck.requireNothingSetAside(alone, files));
    ServerConfig withOthers =
        ServerConfig.builder()
            .storage(c -> c.dataDir(dir.root()))
            .cluster(c -> c.initialMembers("default=http://localhost:2380,b=http://b:2380"))
            .build();
    assertThrows(
        StartException.class, () -> SecondClusterCheck.requireNothingSetAside(withOthers, files));
  }

  private void save(Mark proof) throws StartException {
    Fence fence = Fence.open(files, dir, false);
    assertFalse(fence.save());
    fence.raise(proof);
    assertTrue(fence.save());
  }

  private String refusal(boolean recovers) {
    return assertThrows(StartException.class, () -> Fence.open(files, dir, recovers)).getMessage();
  }

  private void assertFileIs(String fixture) throws IOException {
    assertEquals(Files.readString(FIXTURES.resolve(fixture)), Files.readString(file));
  }
}
