package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a lease keeps its remaining time across `move-leader` and across a leader's shutdown,
/// where etcd restarts it (LEASE-75). Each transfer is logged and counted.
///
/// Method: three processes. A restarted lease would have more than its TTL left, because the new
/// leader adds the election timeout of five seconds.
@Slow
class LeaseTransferTest {
  private static final long TTL_SECONDS = 200;
  private static final long LEASE = 7;
  private static final String HANDED_OVER = "leadership was handed over";

  @Test
  void aLeaseKeepsItsRemainingTime(@TempDir Path folder) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 3, "--election-timeout=5000")) {
      cluster.start();
      int first = cluster.leader();
      int second = (first + 1) % 3;
      var _ =
          leases(cluster, first)
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(TTL_SECONDS).build());

      long id =
          maintenance(cluster, second)
              .status(StatusRequest.getDefaultInstance())
              .getHeader()
              .getMemberId();
      var _ =
          maintenance(cluster, first)
              .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
      requireRunningLease(cluster, first);
      assertTrue(cluster.member(first).logText().contains(HANDED_OVER));
      String metrics = cluster.member(first).get("/metrics");
      assertTrue(metrics.contains("etcdj_server_leader_transfers_total{reason=\"request\"} 1"));

      assertEquals(second, cluster.leader());
      var _ = cluster.member(second).terminate();
      requireRunningLease(cluster, first);
      assertTrue(cluster.member(second).logText().contains("this member shuts down"));
    }
  }

  private static void requireRunningLease(ProcessCluster cluster, int member) {
    long left =
        leases(cluster, member)
            .leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(LEASE).build())
            .getTTL();
    assertTrue(left > TTL_SECONDS / 2 && left < TTL_SECONDS, left + " s are left");
  }

  private static LeaseGrpc.LeaseBlockingStub leases(ProcessCluster cluster, int member) {
    return LeaseGrpc.newBlockingStub(cluster.channel(member))
        .withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  private static MaintenanceGrpc.MaintenanceBlockingStub maintenance(
      ProcessCluster cluster, int member) {
    return MaintenanceGrpc.newBlockingStub(cluster.channel(member))
        .withDeadlineAfter(30, TimeUnit.SECONDS);
  }
}
