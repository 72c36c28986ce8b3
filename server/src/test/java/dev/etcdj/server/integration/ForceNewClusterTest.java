package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.List;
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
}
