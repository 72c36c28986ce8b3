package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.DefragmentResponse;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotResponse;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Guarantees what a backup holds and how it comes (MAINT-15..18), and that leadership goes where
/// the caller says (CLUS-105..107). Method: real members and real calls.
class MaintenanceCallsTest {
  @TempDir Path folder;

  @Test
  void aBackupIsTheWholeStoreAndItsDigest() throws Exception {
    ServerConfig config =
        ServerConfig.builder()
            .clients(clients -> clients.url("http://127.0.0.1:0"))
            .peers(peers -> peers.url("http://127.0.0.1:0"))
            .identity(
                identity ->
                    identity.advertiseClientUrls(List.of(URI.create("http://127.0.0.1:2379"))))
            .storage(storage -> storage.dataDir(folder.resolve("m")))
            // Above the compressed size of the values, and below the size of their backup.
            .limits(limits -> limits.quotaBackendBytes(800_000))
            .build();
    Logger logger =
        (Logger)
            LoggerFactory.getLogger("dev.etcdj.server.api.service.maintenance.SnapshotHandler");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    logger.setLevel(Level.WARN);
    try (EtcdServer server = EtcdServer.start(config)) {
      server.ready().get(20, TimeUnit.SECONDS);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      for (int i = 0; i < 200; i++) {
        var _ =
            KVGrpc.newBlockingStub(channel)
                .put(
                    PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k" + i))
                        .setValue(ByteString.copyFrom(new byte[5_000]))
                        .build());
      }
      List<SnapshotResponse> messages = new ArrayList<>();
      MaintenanceGrpc.newBlockingStub(channel)
          .snapshot(SnapshotRequest.getDefaultInstance())
          .forEachRemaining(messages::add);
      channel.shutdownNow();
      check(messages);
      assertTrue(
          metrics(server).contains("\netcd_disk_backend_snapshot_duration_seconds_count 1\n"));
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
    assertEquals(
        List.of("the backup would exceed the quota in etcd, which does not compress values"),
        log.list.stream().map(ILoggingEvent::getMessage).toList());
    try (var left = Files.list(folder.resolve("m/member/snap"))) {
      assertFalse(left.anyMatch(file -> file.getFileName().toString().startsWith("tmp")));
    }
  }

  private static String metrics(EtcdServer server) throws Exception {
    int port = server.clientAddresses().getFirst().getPort();
    try (InputStream text =
        URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openStream()) {
      return new String(text.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private void check(List<SnapshotResponse> messages) throws Exception {
    SnapshotResponse digest = messages.removeLast();
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    for (SnapshotResponse message : messages) {
      assertTrue(message.getBlob().size() <= 32 << 10);
      message.getBlob().writeTo(file);
    }
    assertTrue(file.size() > 1_000_000);
    assertEquals(0, file.size() % 512);
    assertEquals(0, messages.getLast().getRemainingBytes());
    assertEquals(
        file.size(),
        messages.getFirst().getRemainingBytes() + messages.getFirst().getBlob().size());
    assertArrayEquals(
        MessageDigest.getInstance("SHA-256").digest(file.toByteArray()),
        digest.getBlob().toByteArray());
    Path copy = Files.write(folder.resolve("copy"), file.toByteArray());
    int keys = 0;
    try (BboltReader reader = BboltReader.open(copy)) {
      BboltReader.Cursor cursor = reader.cursor("key");
      while (cursor.next()) {
        keys++;
      }
    }
    assertEquals(200, keys);
  }

  /// MAINT-2..4
  @Test
  void defragmentingShrinksTheFileAndAnswersGoOn() throws Exception {
    ServerConfig config =
        ServerConfig.builder()
            .clients(clients -> clients.url("http://127.0.0.1:0"))
            .peers(peers -> peers.url("http://127.0.0.1:0"))
            .identity(
                identity ->
                    identity.advertiseClientUrls(List.of(URI.create("http://127.0.0.1:2379"))))
            .storage(storage -> storage.dataDir(folder.resolve("m")).compressValues(false))
            .build();
    Path store = folder.resolve("m/member/snap/db");
    long before;
    try (EtcdServer server = EtcdServer.start(config)) {
      server.ready().get(20, TimeUnit.SECONDS);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      var kv = KVGrpc.newBlockingStub(channel);
      ByteString key = ByteString.copyFromUtf8("k");
      long revision = 0;
      for (int i = 0; i < 20; i++) {
        revision =
            kv.put(
                    PutRequest.newBuilder()
                        .setKey(key)
                        .setValue(ByteString.copyFrom(new byte[500_000]))
                        .build())
                .getHeader()
                .getRevision();
      }
      var _ =
          kv.compact(
              CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
      var maintenance = MaintenanceGrpc.newBlockingStub(channel);
      int hash = maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHash();
      before = Files.size(store);
      assertEquals(
          DefragmentResponse.getDefaultInstance(),
          maintenance.defragment(DefragmentRequest.getDefaultInstance()));
      assertTrue(Files.size(store) < before / 4, before + " → " + Files.size(store));
      assertEquals(hash, maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHash());
      StatusResponse status = maintenance.status(StatusRequest.getDefaultInstance());
      assertEquals(Files.size(store), status.getDbSize());
      assertTrue(metrics(server).contains("\netcd_disk_backend_defrag_duration_seconds_count 1\n"));
      var _ = kv.put(PutRequest.newBuilder().setKey(key).setValue(key).build());
      channel.shutdownNow();
    }
    try (EtcdServer server = EtcdServer.start(config)) {
      server.ready().get(20, TimeUnit.SECONDS);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      ByteString key = ByteString.copyFromUtf8("k");
      assertEquals(
          key,
          KVGrpc.newBlockingStub(channel)
              .range(RangeRequest.newBuilder().setKey(key).build())
              .getKvs(0)
              .getValue());
      channel.shutdownNow();
    }
  }

  @Test
  void leadershipMovesToTheMemberThatIsNamed() throws Exception {
    List<TestMember> members = TestMember.cluster(3);
    try {
      TestMember leader =
          members.stream()
              .filter(member -> member.metric("etcd_server_is_leader") == 1)
              .findFirst()
              .orElseThrow();
      TestMember other =
          members.stream().filter(member -> member != leader).findFirst().orElseThrow();
      MoveLeaderRequest toOther =
          MoveLeaderRequest.newBuilder().setTargetID(other.server().memberId()).build();
      assertEquals(
          "FAILED_PRECONDITION: etcdserver: not leader",
          assertThrows(
                  StatusRuntimeException.class,
                  () -> MaintenanceGrpc.newBlockingStub(other.channel()).moveLeader(toOther))
              .getMessage());
      assertEquals(
          "FAILED_PRECONDITION: etcdserver: bad leader transferee",
          assertThrows(
                  StatusRuntimeException.class,
                  () ->
                      MaintenanceGrpc.newBlockingStub(leader.channel())
                          .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(5).build()))
              .getMessage());
      var moved = MaintenanceGrpc.newFutureStub(leader.channel()).moveLeader(toOther);
      TestMember.await(
          () -> {
            leader.advance(TimeUnit.MILLISECONDS.toNanos(50));
            return moved.isDone();
          });
      var _ = moved.get();
      assertEquals(1, other.metric("etcd_server_is_leader"));
    } finally {
      members.forEach(TestMember::close);
    }
  }
}
