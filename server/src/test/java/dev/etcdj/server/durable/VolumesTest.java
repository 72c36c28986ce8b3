package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.SmallDisk;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import dev.etcdj.wal.record.WalMetadata;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member runs on directories as an operator provides them: fresh volumes, mount
/// points, symbolic links and ramfs. Method: a real member on real file systems.
class VolumesTest {
  private static final List<URI> ANY_PORT = List.of(URI.create("http://127.0.0.1:0"));
  private static final Path NO_FSYNC = Path.of("/proc");

  @TempDir Path folder;

  @Test
  void lostAndFoundStaysInEveryDirectory() throws Exception {
    List<String> places = List.of("", "member", "member/snap", "member/wal");
    for (String place : places) {
      Files.createDirectories(folder.resolve(place).resolve("lost+found"));
    }
    assertEquals(2, put(folder, folder.resolve("member/wal")));
    assertEquals(3, put(folder, folder.resolve("member/wal")));
    for (String place : places) {
      assertTrue(Files.isDirectory(folder.resolve(place).resolve("lost+found")), place);
    }
  }

  @Test
  void theWalDirectoryMayBeAMountPoint() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(folder.resolve("wal"), 16)) {
      assertEquals(2, put(folder.resolve("data"), disk.folder()));
    }
  }

  /// A root file system such as squashfs has no directory fsync.
  @Test
  void theParentOfAMountPointNeedsNoFsync() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(wal(), 16)) {
      createWal(refusingToSync(folder), disk.folder());
      assertTrue(Wal.exists(new RealFileStore(), disk.folder()));
    }
  }

  /// etcd 3.7.1 does not start there either.
  @Test
  void aParentOnTheSameFileSystemNeedsFsync() throws Exception {
    assumeTrue(Files.isDirectory(NO_FSYNC), "needs Linux");
    Files.createDirectory(wal());
    String refusal =
        assertThrows(StorageException.class, () -> createWal(refusingToSync(folder), wal()))
            .getMessage();
    assertTrue(refusal.contains("failed to fsync directory " + NO_FSYNC), refusal);
    assertFalse(Wal.exists(new RealFileStore(), wal()));
  }

  private static void createWal(FileStore files, Path dir) {
    Wal.create(files, dir, new WalMetadata(1, 2), new WalConfig(1 << 20, false, 0)).close();
  }

  /// Real files. The sync of `directory` goes to a file system that refuses it.
  private static FileStore refusingToSync(Path directory) {
    FileStore real = new RealFileStore();
    InvocationHandler redirect =
        (_, method, arguments) -> {
          boolean refused =
              method.getName().equals("syncDirectory") && directory.equals(arguments[0]);
          try {
            return method.invoke(real, refused ? new Object[] {NO_FSYNC} : arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return (FileStore)
        Proxy.newProxyInstance(
            FileStore.class.getClassLoader(), new Class<?>[] {FileStore.class}, redirect);
  }

  @Test
  void theWalGoesWhereALinkPoints() throws Exception {
    Path fast = Files.createDirectory(folder.resolve("fast"));
    assertEquals(2, put(folder.resolve("data"), Files.createSymbolicLink(wal(), fast)));
    assertTrue(Wal.exists(new RealFileStore(), fast));
  }

  @Test
  void aWalDirectoryWithOtherFilesIsRefusedAndKeepsThem() throws Exception {
    Files.writeString(Files.createDirectory(wal()).resolve("notes.txt"), "mine");
    Path draft = Files.writeString(wal().resolve("0.tmp"), "mine");
    String refusal =
        assertThrows(StartException.class, () -> put(folder.resolve("data"), wal())).getMessage();
    assertTrue(refusal.contains("notes.txt"), refusal);
    assertTrue(Files.exists(draft));
  }

  @Test
  void ramfsIsNotAFullDisk() throws Exception {
    try (SmallDisk disk = SmallDisk.mountRamfs(folder.resolve("ram"))) {
      assertEquals(2, put(disk.folder(), disk.folder().resolve("member/wal")));
    }
  }

  private Path wal() {
    return folder.resolve("wal");
  }

  /// Starts a member, puts a key, defragments, and stops the member.
  ///
  /// @return the revision of the put
  private static long put(Path dataDir, Path walDir) throws Exception {
    ServerConfig config =
        ServerConfig.builder()
            .identity(own -> own.advertiseClientUrls(ANY_PORT).advertisePeerUrls(ANY_PORT))
            .storage(storage -> storage.dataDir(dataDir).walDir(walDir).walSegmentBytes(1 << 20))
            .clients(listen -> listen.urls(ANY_PORT))
            .peers(listen -> listen.urls(ANY_PORT))
            .build();
    try (EtcdServer server = EtcdServer.start(config)) {
      server.ready().get(60, TimeUnit.SECONDS);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      try {
        PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        long revision = KVGrpc.newBlockingStub(channel).put(put).getHeader().getRevision();
        var _ =
            MaintenanceGrpc.newBlockingStub(channel)
                .defragment(DefragmentRequest.getDefaultInstance());
        return revision;
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
