package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.SmallDisk;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.io.RealFileStore;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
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
