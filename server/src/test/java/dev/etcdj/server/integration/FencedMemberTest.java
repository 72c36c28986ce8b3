package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.membership.MemberReplacedException;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.store.DirectoryStore;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.membership.MemberRemovedException;
import dev.etcdj.wal.io.RealFileStore;
import io.grpc.ManagedChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a whole member that has a proof exits without serving, stays out when the source of
/// the proof is gone, and has all its data when the mark is lifted (CLUS-90, ADR 37).
@EnabledIfSystemProperty(named = "slow", matches = ".*")
class FencedMemberTest {
  @TempDir Path folder;

  @Test
  void aReplacedMemberStaysOutUntilItsMarkIsLifted() throws Exception {
    Path url = folder.resolve("backup");
    Consumer<ServerConfig.Builder> backedUp = all -> all.backup(at -> at.url(url.toString()));
    try (DiskCluster cluster = new DiskCluster(folder, 1);
        Backup backup = new Backup(new DirectoryStore(url), null)) {
      cluster.start(backedUp);
      long revision = put(cluster, 0);
      TestMember.await(() -> Files.exists(url.resolve("snapshots")));
      cluster.close();
      new BackupRestore(backup, RestoreTarget.at(backup.newest().orElseThrow()))
          .takingOver()
          .intoDataDir(
              ServerConfig.builder().storage(all -> all.dataDir(folder.resolve("new"))).build(),
              _ -> RecoveryRevision.BUMP);

      cluster.begin(0, backedUp);
      assertExitsWithoutServing(MemberReplacedException.class, cluster.server(0));
      cluster.close();
      String text = assertThrows(StartException.class, () -> cluster.begin(0, _ -> {})).toString();
      assertTrue(text.contains("was replaced"), text);

      assertEquals(Fence.Kind.REPLACED, lift(cluster, 0));
      cluster.start(backedUp);
      assertEquals(revision + 1, put(cluster, 0));
    }
  }

  @Test
  void aMajorityThatARecoveryHasRemovedStaysOutUntilItsMarksAreLifted() throws Exception {
    try (DiskCluster cluster = new DiskCluster(folder, 3)) {
      cluster.start(_ -> {});
      long revision = put(cluster, 1);
      cluster.close();
      cluster.begin(0, all -> all.cluster(settings -> settings.forceNew(true)));
      cluster.awaitReady();
      cluster.begin(1, _ -> {});
      assertExitsWithoutServing(MemberRemovedException.class, cluster.server(1));
      cluster.close();

      // The third member has heard nothing, and needs the vote of the marked one.
      cluster.begin(2, _ -> {});
      cluster.begin(1, _ -> {});
      assertExitsWithoutServing(MemberRemovedException.class, cluster.server(1));
      assertFalse(cluster.server(2).ready().isDone());
      cluster.end(1);

      assertEquals(Fence.Kind.REMOVED, lift(cluster, 1));
      cluster.begin(1, _ -> {});
      cluster.awaitReady();
      assertEquals(revision + 1, put(cluster, 1));
    }
  }

  private static void assertExitsWithoutServing(Class<?> cause, EtcdServer server)
      throws Exception {
    assertInstanceOf(cause, server.failure().get(20, TimeUnit.SECONDS));
    assertTrue(server.clientAddresses().isEmpty());
  }

  private static Fence.Kind lift(DiskCluster cluster, int member) throws Exception {
    return Fence.lift(new RealFileStore(), new DataDir(cluster.dataDir(member)));
  }

  private static long put(DiskCluster cluster, int member) {
    ManagedChannel channel = cluster.channel(member);
    try {
      return DiskCluster.put(channel, "k");
    } finally {
      channel.shutdownNow();
    }
  }
}
