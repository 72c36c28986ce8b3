package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserListRequest;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupEntry;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.archive.SnapshotManifest;
import dev.etcdj.server.backup.archive.StateHash;
import dev.etcdj.server.backup.store.DirectoryStore;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdServer;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member that stops leaves all its writes in the backup, and a member restored from
/// it has the same keys, history, leases and users. `testing/robustness/checks/run disaster` tests
/// S3 and kills.
class ContinuousBackupTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir Path folder;

  @Test
  void aRestoredMemberEqualsTheOneThatStopped() throws Exception {
    Path url = folder.resolve("backup");
    Backup backup = new Backup(new DirectoryStore(url), null);
    int hash;
    try (Client first = start("first", url)) {
      TestMember.await(() -> hasSnapshot(backup));
      LeaseGrpc.newBlockingStub(first.channel)
          .leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build());
      AuthGrpc.newBlockingStub(first.channel)
          .userAdd(AuthUserAddRequest.newBuilder().setName("ann").setPassword("p").build());
      for (int revision = 2; revision <= 9; revision++) {
        ByteString value = ByteString.copyFromUtf8("v" + revision);
        first.kv().put(PutRequest.newBuilder().setKey(KEY).setValue(value).setLease(7).build());
      }
      first.kv().compact(CompactionRequest.newBuilder().setRevision(4).build());
      hash = first.hash();
    }
    BackupPoint newest = backup.newest().orElseThrow();
    assertEquals(9, newest.revision());

    new BackupRestore(backup, RestoreTarget.at(newest)).intoDataDir(config("second"), _ -> 0);
    try (Client second = start("second", url)) {
      assertEquals(hash, second.hash());
      assertEquals("v5", second.valueAt(5));
      assertEquals(
          List.of(KEY),
          LeaseGrpc.newBlockingStub(second.channel)
              .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(7).setKeys(true).build())
              .getKeysList());
      assertEquals(
          List.of("ann"),
          AuthGrpc.newBlockingStub(second.channel)
              .userList(AuthUserListRequest.getDefaultInstance())
              .getUsersList());
    }

    new BackupRestore(backup, new RestoreTarget(RestoreTarget.Unit.REVISION, 6, 0))
        .intoDataDir(config("third"), _ -> 1_000);
    try (Client third = start("third", folder.resolve("other"))) {
      assertEquals("v6", third.valueAt(1_006));
      assertTrue(
          assertThrows(StatusRuntimeException.class, () -> third.valueAt(6))
              .getMessage()
              .contains("compacted"));
    }
  }

  @Test
  void aTrialRestoreComparesTheHashThatTheMemberRecorded() throws Exception {
    Backup backup = new Backup(new DirectoryStore(folder.resolve("backup")), null);
    int hash;
    try (Client member = start("member", folder.resolve("backup"))) {
      TestMember.await(() -> hasSnapshot(backup));
      for (int revision = 2; revision <= 6; revision++) {
        member.kv().put(PutRequest.newBuilder().setKey(KEY).build());
      }
      member.kv().compact(CompactionRequest.newBuilder().setRevision(4).build());
      hash = member.hash();
    }
    LogHeader head = backup.newestHeader();
    StateHash right = new StateHash(6, 4, Integer.toUnsignedLong(hash));
    BackupRestore restore = new BackupRestore(backup, RestoreTarget.at(head.end()));
    assertEquals(right, restore.trial(folder).hash());

    head = appendHash(backup, head, right);
    assertEquals(right, restore.trial(folder).compared());
    appendHash(backup, head, new StateHash(6, 4, 1));
    String text = assertThrows(IOException.class, () -> restore.trial(folder)).getMessage();
    assertTrue(text.startsWith("revision 6 had the hash 1 in the cluster"), text);
    try (Stream<Path> left = Files.list(folder)) {
      assertEquals(2, left.count());
    }
  }

  private static LogHeader appendHash(Backup backup, LogHeader last, StateHash hash)
      throws IOException {
    LogHeader next =
        new LogHeader(
            last.sequence() + 1,
            last.timelineId(),
            1,
            last.runStart(),
            last.end().index() + 1,
            last.end(),
            0,
            last.fingerprint(),
            0,
            last.times(),
            hash);
    assertTrue(backup.append(next, List.of()));
    return next;
  }

  @Test
  void aRestoreByTimeSkipsNoEntryWhenClocksDiffer() throws Exception {
    Backup backup = stoppedMembersBackup();
    LogHeader head = backup.lastIntactHeader(backup.logSequences(0));
    // An hour ahead, because the snapshot may be newer than the last log object.
    long time = head.end().timeMillis() + 3_600_000;
    LogHeader next = appendEmptyEntry(backup, head, time + 10, time + 1);
    appendEmptyEntry(backup, next, time + 2, time + 20);

    RestoreTarget target = new RestoreTarget(RestoreTarget.Unit.TIME_MILLIS, time + 5, 0);
    BackupPoint restored =
        new BackupRestore(backup, target).intoSnapshotFile(folder.resolve("db")).point();
    assertEquals(head.end().index(), restored.index());
  }

  @Test
  void aRestoreDoesNotNeedTheKeyOfOlderSnapshots() throws Exception {
    Backup backup = stoppedMembersBackup();
    Path key = Files.writeString(folder.resolve("key"), "0".repeat(64));
    SnapshotManifest newest = backup.newestSnapshot(_ -> {});
    new Backup(new DirectoryStore(folder.resolve("backup")), key)
        .publish(new SnapshotManifest(0, newest.point(), 0, 0, newest.contents(), 0, 0));

    BackupPoint point = backup.newest().orElseThrow();
    BackupRestore restore = new BackupRestore(backup, RestoreTarget.at(point));
    assertEquals(2, restore.intoSnapshotFile(folder.resolve("db")).point().revision());
  }

  private Backup stoppedMembersBackup() throws Exception {
    Backup backup = new Backup(new DirectoryStore(folder.resolve("backup")), null);
    try (Client member = start("member", folder.resolve("backup"))) {
      member.kv().put(PutRequest.newBuilder().setKey(KEY).build());
      TestMember.await(() -> hasSnapshot(backup));
    }
    return backup;
  }

  private static LogHeader appendEmptyEntry(
      Backup backup, LogHeader last, long entryMillis, long headerMillis) throws IOException {
    long index = last.end().index() + 1;
    BackupPoint end = new BackupPoint(1, index, last.end().revision(), headerMillis);
    LogHeader next =
        new LogHeader(
            last.sequence() + 1,
            last.timelineId(),
            1,
            last.runStart(),
            index,
            end,
            0,
            last.fingerprint());
    Entry entry = new Entry(9, index, EntryType.NORMAL, Bytes.EMPTY);
    assertTrue(backup.append(next, List.of(new BackupEntry(entry, end.revision(), entryMillis))));
    return next;
  }

  @Test
  void onlyAMemberWithDataServesWhileItsBackupFails() throws Exception {
    var _ = stoppedMembersBackup();
    Path broken = Files.writeString(folder.resolve("file"), "").resolve("backup");
    try (Client member = start("member", broken)) {
      member.kv().put(PutRequest.newBuilder().setKey(KEY).setValue(KEY).build());
      assertEquals("k", member.valueAt(3));
      assertFalse(member.server.failure().isDone());
    }
    assertRefusesToStart("cannot read whether its backup has any", broken);
    assertRefusesToStart("its backup has writes", folder.resolve("backup"));
  }

  private void assertRefusesToStart(String reason, Path url) {
    String text = assertThrows(StartException.class, () -> start("empty", url)).getMessage();
    assertTrue(text.contains(reason), text);
  }

  @Test
  void aFoundingMemberMayStartAfterTheOthersHaveWrittenTheBackup() throws Exception {
    Path url = folder.resolve("backup");
    Consumer<ServerConfig.Builder> backedUp = all -> all.backup(at -> at.url(url.toString()));
    try (DiskCluster cluster = new DiskCluster(folder, 3);
        Backup backup = new Backup(new DirectoryStore(url), null)) {
      cluster.begin(0, backedUp);
      cluster.begin(1, backedUp);
      cluster.awaitReady();
      ManagedChannel channel = cluster.channel(0);
      var _ = DiskCluster.put(channel, "k");
      channel.shutdownNow();
      while (!BackupRevisions.hasWrites(backup)) {
        Thread.sleep(20);
      }
      cluster.begin(2, backedUp);
      cluster.awaitReady();
      assertEquals(cluster.server(0).clusterId(), cluster.server(2).clusterId());
    }
  }

  private static boolean hasSnapshot(Backup backup) {
    try {
      return backup.newest().isPresent();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ServerConfig config(String dataDir) throws Exception {
    return ServerConfig.builder().storage(all -> all.dataDir(folder.resolve(dataDir))).build();
  }

  private Client start(String dataDir, Path url) throws Exception {
    EtcdServer server =
        EtcdServer.builder()
            .dataDir(folder.resolve(dataDir))
            .settings(all -> all.backup(backup -> backup.url(url.toUri().toString())))
            .start();
    return new Client(
        server,
        NettyChannelBuilder.forAddress(server.clientAddresses().getFirst()).usePlaintext().build());
  }

  private record Client(EtcdServer server, ManagedChannel channel) implements AutoCloseable {
    KVGrpc.KVBlockingStub kv() {
      return KVGrpc.newBlockingStub(channel);
    }

    String valueAt(long revision) {
      RangeRequest get = RangeRequest.newBuilder().setKey(KEY).setRevision(revision).build();
      return kv().range(get).getKvs(0).getValue().toStringUtf8();
    }

    int hash() {
      return MaintenanceGrpc.newBlockingStub(channel)
          .hashKV(HashKVRequest.getDefaultInstance())
          .getHash();
    }

    @Override
    public void close() {
      channel.shutdownNow();
      server.close();
    }
  }
}
