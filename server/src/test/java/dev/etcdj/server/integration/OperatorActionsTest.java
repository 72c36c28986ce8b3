package dev.etcdj.server.integration;

import static dev.etcdj.server.integration.DiskCluster.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MemberUpdateRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotResponse;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a cluster goes on when an operator ends its leader, moves a member to another
/// address, or stops reading a backup. Method: members on disk, with real ports.
@Timeout(120)
class OperatorActionsTest {
  @TempDir Path folder;

  @Test
  void aLeaderHandsOverBeforeItEnds() throws Exception {
    try (DiskCluster cluster = new DiskCluster(folder, 2)) {
      cluster.start(_ -> {});
      TestMember.await(() -> cluster.server(0).isLeader() || cluster.server(1).isLeader());
      int leader = cluster.server(0).isLeader() ? 0 : 1;
      EtcdServer ending = cluster.server(leader);
      cluster.end(leader);
      // What it knew last: without a transfer it would have ended as the leader.
      assertFalse(ending.isLeader());
    }
  }

  @Test
  void aMemberIsReachedAtItsNewPeerUrl() throws Exception {
    try (DiskCluster cluster = new DiskCluster(folder, 3)) {
      cluster.start(_ -> {});
      URI moved = URI.create("http://127.0.0.1:" + FreePorts.next());
      ManagedChannel first = cluster.channel(0);
      var _ =
          ClusterGrpc.newBlockingStub(first)
              .memberUpdate(
                  MemberUpdateRequest.newBuilder()
                      .setID(cluster.server(2).memberId())
                      .addPeerURLs(moved.toString())
                      .build());
      cluster.end(2);
      // What arrives at the new address can only have been sent there because of the update.
      try (ServerSocket listener =
          new ServerSocket(moved.getPort(), 8, InetAddress.getLoopbackAddress())) {
        listener.setSoTimeout(60_000);
        listener.accept().close();
      }
      long before = put(first, "k");
      cluster.begin(
          2,
          config ->
              config
                  .identity(identity -> identity.advertisePeerUrls(List.of(moved)))
                  .peers(peers -> peers.urls(List.of(moved))));
      cluster.awaitReady();
      ManagedChannel third = cluster.channel(2);
      assertEquals(before + 1, put(third, "k"));
      first.shutdownNow();
      third.shutdownNow();
    }
  }

  @Test
  void aBackupThatNobodyReadsHoldsNothingUp() throws Exception {
    try (DiskCluster cluster = new DiskCluster(folder, 1)) {
      cluster.start(_ -> {});
      ManagedChannel channel = cluster.channel(0);
      PutRequest large =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("large"))
              .setValue(ByteString.copyFrom(new byte[1 << 20]))
              .build();
      for (int i = 0; i < 16; i++) {
        var _ = KVGrpc.newBlockingStub(channel).put(large);
      }
      ManagedChannel stalled = cluster.channel(0);
      Iterator<SnapshotResponse> backup =
          MaintenanceGrpc.newBlockingStub(stalled).snapshot(SnapshotRequest.getDefaultInstance());
      long remaining = backup.next().getRemainingBytes();
      assertTrue(remaining > 15 << 20);

      assertEquals(18, put(channel, "k"));
      var _ =
          MaintenanceGrpc.newBlockingStub(channel)
              .defragment(DefragmentRequest.getDefaultInstance());
      assertEquals(19, put(channel, "k"));

      long rest = 0;
      while (backup.hasNext()) {
        rest += backup.next().getBlob().size();
      }
      assertEquals(remaining + 32, rest, "the file as it was, and its digest");
      stalled.shutdownNow();
      channel.shutdownNow();
    }
  }
}
