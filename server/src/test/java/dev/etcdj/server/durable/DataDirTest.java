package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.wal.FaultyFileStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A crash of the machine must not lose a new data directory: a member that finds none starts as a
/// new one, and forgets its vote.
class DataDirTest {
  @Test
  void everyDirectoryAboveANewStoreIsSynced(@TempDir Path temporary) throws Exception {
    Path folder = temporary.toRealPath();
    DataDir dir = new DataDir(folder.resolve("etcd/data"));
    dir.prepare();
    FaultyFileStore files = new FaultyFileStore();
    files.createDirectories(dir.snap());
    List<Path> synced = new ArrayList<>();
    files.beforeSync(synced::add);
    dir.syncParents(files);
    assertEquals(
        List.of(dir.root().resolve("member"), dir.root(), folder.resolve("etcd"), folder),
        synced.subList(0, 4));
  }
}
