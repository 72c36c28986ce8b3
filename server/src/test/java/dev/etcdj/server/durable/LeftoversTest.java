package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.defrag.Defragmentation;
import dev.etcdj.testkit.SmallDisk;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: what a killed member left on its disk, or has no room for, does not keep it from
/// starting.
class LeftoversTest {
  private static final BackendOptions OPTIONS = BackendOptions.of(System::nanoTime, () -> {});

  @TempDir Path folder;

  @Test
  void aDiskFullOfLeftoversIsNoFullDisk() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(folder.resolve("small"), 8)) {
      Path snap = Files.createDirectories(disk.folder().resolve("member/snap"));
      Files.write(snap.resolve("tmp123.snap.db"), new byte[4 << 20]);
      disk.fill(snap.resolve("db.tmp1"));
      MemberStorage storage = open(disk.folder());
      storage.log().wal().close();
      storage.backend().close();
      try (var files = Files.list(snap)) {
        assertEquals(
            List.of("db", "db-lock", "db-owner"),
            files.map(file -> file.getFileName().toString()).sorted().toList());
      }
    }
  }

  /// In a folder of something else nothing is removed, whatever its files are called.
  @Test
  void whatBelongsToSomethingElseStays() throws Exception {
    Path snap = Files.createDirectories(folder.resolve("member/snap"));
    Files.writeString(snap.resolve("db"), "a text of something else, long enough".repeat(200));
    Files.writeString(snap.resolve("tmp1"), "precious");
    assertThrows(StartException.class, () -> open(folder));
    try (var files = Files.list(snap)) {
      assertEquals(2, files.count());
    }
  }

  @Test
  void aFailedDefragmentationAtStartIsNoReasonToEnd() throws Exception {
    try (LmdbBackend backend = LmdbBackend.open(folder, LmdbOptions.DEFAULT, OPTIONS)) {
      Files.createDirectories(folder.resolve("db.tmp1/in-the-way"));
      write(backend, 1 << 20);
      write(backend, 1);
      var defragmentation =
          new Defragmentation(
              backend, folder.resolve("db"), System::nanoTime, Defragmentation.Listener.NONE);
      assertThrows(StorageException.class, defragmentation::run);
      defragmentation.runIfWorthwhile(1);
      write(backend, 2);
    }
  }

  private static void write(LmdbBackend backend, int bytes) {
    WriteBatch batch = backend.begin();
    batch.put(Bucket.META, new byte[1], new byte[bytes]);
    batch.publish();
    var durable = backend.commit();
    backend.doWork();
    durable.join();
  }

  private MemberStorage open(Path dataDir) throws Exception {
    URI any = URI.create("http://127.0.0.1:2380");
    ServerConfig config =
        ServerConfig.builder()
            .identity(identity -> identity.name("m").advertisePeerUrls(List.of(any)))
            .storage(
                storage ->
                    storage.dataDir(dataDir).walDir(folder.resolve("wal")).walSegmentBytes(1 << 20))
            .build();
    return MemberStorage.open(config, OPTIONS, 1 << 30, new Alone());
  }

  private static final class Alone implements MemberStorage.Joining {
    @Override
    public InitialCluster join(ServerConfig config) {
      throw new IllegalStateException();
    }

    @Override
    public InitialCluster listed(ServerConfig settings) throws StartException {
      return InitialCluster.of(settings);
    }

    @Override
    public void requireNew(InitialCluster cluster) {}

    @Override
    public RunningCluster running() {
      throw new IllegalStateException();
    }
  }
}
