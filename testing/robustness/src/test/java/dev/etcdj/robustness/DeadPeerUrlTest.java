package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberUpdateRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.testkit.BlackHole;
import dev.etcdj.testkit.SmallDisk;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: members whose first peer URL drops packets hand leadership over for a full disk, and
/// their leases keep their remaining time.
///
/// Method: three processes on small file systems. They restart after they got the dead URLs, so no
/// connection is left from before. The lease ages first, so that a restart of it would show.
@Slow
class DeadPeerUrlTest {
  private static final long TTL_SECONDS = 300;
  private static final long AGE_SECONDS = 8;
  private static final long LEASE = 7;

  /// Peer URLs are sorted as text, and this address comes before `127.0.0.1:`.
  private static final String DEAD_ADDRESS = "127.0.0.10";

  @Test
  @Timeout(180)
  void aFullLeaderHandsOverWithItsLeases(@TempDir Path folder) throws Exception {
    try (SmallDisk disk0 = SmallDisk.mount(folder.resolve("m0"), 200);
        SmallDisk disk1 = SmallDisk.mount(folder.resolve("m1"), 200);
        SmallDisk disk2 = SmallDisk.mount(folder.resolve("m2"), 200);
        BlackHole dead0 = new BlackHole(DEAD_ADDRESS, 0);
        BlackHole dead1 = new BlackHole(DEAD_ADDRESS, 0);
        BlackHole dead2 = new BlackHole(DEAD_ADDRESS, 0);
        ProcessCluster cluster = new ProcessCluster(folder, 3, "--election-timeout=2000")) {
      cluster.start();
      restartWithFirstUrls(cluster, List.of(dead0.url(), dead1.url(), dead2.url()));
      int full = cluster.leader();
      int other = (full + 1) % 3;
      var _ =
          leases(cluster, other)
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL_SECONDS).build());
      while (secondsLeft(cluster, other) > TTL_SECONDS - AGE_SECONDS) {
        Thread.sleep(200);
      }

      List.of(disk0, disk1, disk2).get(full).fill();
      for (int i = 0; !cluster.member(full).logText().contains("leadership was handed over"); i++) {
        assertTrue(i < 300, "the leader with the full disk does not hand over");
        tryPut(cluster, other, "key-" + i);
        Thread.sleep(100);
      }

      assertNotEquals(full, cluster.leader());
      String metrics = cluster.member(full).get("/metrics");
      assertTrue(metrics.contains("etcdj_server_leader_transfers_total{reason=\"disk\"} 1"));
      long left = secondsLeft(cluster, other);
      assertTrue(
          left > TTL_SECONDS / 2 && left <= TTL_SECONDS - AGE_SECONDS / 2, left + " s are left");
    }
  }

  private static void restartWithFirstUrls(ProcessCluster cluster, List<String> urls)
      throws Exception {
    var stub = ClusterGrpc.newBlockingStub(cluster.channel(cluster.leader()));
    MemberListRequest list = MemberListRequest.getDefaultInstance();
    List<Member> members = stub.memberList(list).getMembersList();
    for (int i = 0; i < members.size(); i++) {
      var _ =
          stub.memberUpdate(
              MemberUpdateRequest.newBuilder()
                  .setID(members.get(i).getID())
                  .addPeerURLs(urls.get(i))
                  .addAllPeerURLs(members.get(i).getPeerURLsList())
                  .build());
    }
    assertEquals(
        urls,
        stub.memberList(list).getMembersList().stream().map(each -> each.getPeerURLs(0)).toList());
    cluster.compareMembers(cluster.revision(0));
    for (int i = 0; i < cluster.size(); i++) {
      cluster.member(i).kill();
    }
    cluster.start();
    cluster.reconnect();
  }

  /// A store finds its disk full only when it writes.
  private static void tryPut(ProcessCluster cluster, int member, String key) {
    try {
      var _ =
          KVGrpc.newBlockingStub(cluster.channel(member))
              .withDeadlineAfter(1, TimeUnit.SECONDS)
              .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
    } catch (StatusRuntimeException expected) {
      // The put has met the transfer.
    }
  }

  private static long secondsLeft(ProcessCluster cluster, int member) {
    return leases(cluster, member)
        .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(LEASE).build())
        .getTTL();
  }

  private static LeaseGrpc.LeaseBlockingStub leases(ProcessCluster cluster, int member) {
    return LeaseGrpc.newBlockingStub(cluster.channel(member)).withWaitForReady();
  }
}
