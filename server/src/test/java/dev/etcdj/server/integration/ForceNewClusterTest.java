package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.durable.StartException;
import io.grpc.ManagedChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees that the last member of a lost majority goes on alone with its data (CLUS-30,
/// CLUS-31).
class ForceNewClusterTest {
  @TempDir Path folder;

  @Test
  void aMemberGoesOnAloneWithItsData() throws Exception {
    try (DiskCluster cluster = new DiskCluster(folder, 3)) {
      cluster.start(_ -> {});
      ManagedChannel before = cluster.channel(1);
      long revision = DiskCluster.put(before, "kept");
      before.shutdownNow();
      long self = cluster.server(1).memberId();
      long id = cluster.server(1).clusterId();
      cluster.close();

      cluster.begin(1, _ -> {});
      assertFalse(cluster.server(1).ready().isDone(), "one of three serves nobody");
      cluster.close();

      // The flag may stay, and may go. Who has data reads nothing of the others (CLUS-20).
      for (boolean forced : new boolean[] {true, true, false}) {
        cluster.begin(
            1,
            all -> all.cluster(settings -> settings.forceNew(forced).initialMembers("no=members")));
        cluster.awaitReady();
        assertEquals(self, cluster.server(1).memberId());
        assertEquals(id, cluster.server(1).clusterId());
        ManagedChannel channel = cluster.channel(1);
        var found =
            KVGrpc.newBlockingStub(channel)
                .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("kept")).build());
        assertEquals(revision, found.getKvs(0).getModRevision());
        assertEquals(
            List.of(self),
            ClusterGrpc.newBlockingStub(channel)
                .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
                .getMembersList()
                .stream()
                .map(member -> member.getID())
                .toList());
        DiskCluster.put(channel, "new");
        channel.shutdownNow();
        cluster.close();
      }
    }
  }

  @Test
  void emptyMembersFormNoSecondClusterBesideARecoveredOne() throws Exception {
    try (DiskCluster cluster = new DiskCluster(folder, 3)) {
      Files.createDirectories(cluster.dataDir(1).resolve("set-aside-1"));
      assertRefused("its data was set aside", cluster, 1);
      cluster.begin(
          0,
          all ->
              all.cluster(
                  c ->
                      c.initialMembers(
                          new LinkedHashMap<>(Map.of("m0", List.of(cluster.peerUrl(0)))))));
      cluster.awaitReady();
      assertRefused("already run one without it", cluster, 2);
    }
  }

  private static void assertRefused(String cause, DiskCluster cluster, int member) {
    Exception refusal = assertThrows(StartException.class, () -> cluster.begin(member, _ -> {}));
    assertTrue(String.valueOf(refusal.getMessage()).contains(cause), refusal::toString);
    assertFalse(Files.exists(cluster.dataDir(member).resolve("member")));
  }
}
