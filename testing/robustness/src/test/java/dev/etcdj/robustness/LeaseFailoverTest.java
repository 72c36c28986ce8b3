package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseLeasesRequest;
import dev.etcdj.proto.etcdserverpb.LeaseStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: an abandoned lease ends within one and a half TTLs, and not early (LEASE-4), though
/// the leader is killed at every two thirds of the TTL. etcd would keep it for ever (LEASE-75). A
/// lease that is renewed survives.
///
/// Method: three processes, SIGKILL, and a restart of the killed member. `-DleaseSeconds=` sets
/// the TTL. `LessorTest` tries every time of the first kill.
@Slow
class LeaseFailoverTest {
  private static final Duration TTL = Duration.ofSeconds(Long.getLong("leaseSeconds", 30));

  @Test
  void anAbandonedLeaseEndsThoughLeadersDie(@TempDir Path folder) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 3)) {
      cluster.start();
      List<String> endpoints =
          IntStream.range(0, 3).mapToObj(i -> "http://127.0.0.1:" + cluster.clientPort(i)).toList();
      try (Client client = Client.open(ClientConfig.to(endpoints))) {
        long renewed = client.lease().grant(TTL.toSeconds()).get().id();
        try (KeepAlive alive = client.lease().keepAlive(renewed, _ -> {})) {
          long asked = System.nanoTime();
          long abandoned = client.lease().grant(TTL.toSeconds()).get().id();
          int survivor = killLeadersUntilItEnds(cluster, abandoned, asked);
          Duration life = Duration.ofNanos(System.nanoTime() - asked);
          System.out.println("a lease of " + TTL + " ended after " + life);
          assertTrue(life.compareTo(TTL) >= 0, "ended after " + life);
          assertEquals(List.of(renewed), leases(cluster, survivor));
          assertFalse(alive.ended().isDone());
        }
      }
    }
  }

  /// Returns a member that has seen the lease end.
  private static int killLeadersUntilItEnds(ProcessCluster cluster, long lease, long asked)
      throws Exception {
    long period = TTL.toNanos() * 2 / 3;
    long nextKill = asked + period;
    int survivor = cluster.leader();
    // The list of leases is local, so the member must have applied the grant.
    var _ = cluster.revision(survivor);
    while (leases(cluster, survivor).contains(lease)) {
      assertTrue(System.nanoTime() - asked < TTL.toNanos() * 3 / 2, "the lease is still there");
      if (System.nanoTime() - nextKill >= 0) {
        cluster.awaitHealthy();
        cluster.reconnect();
        int leader = cluster.leader();
        survivor = (leader + 1) % 3;
        cluster.member(leader).kill();
        cluster.member(leader).start();
        nextKill += period;
      }
      Thread.sleep(100);
    }
    return survivor;
  }

  private static List<Long> leases(ProcessCluster cluster, int member) {
    return LeaseGrpc.newBlockingStub(cluster.channel(member))
        .withWaitForReady()
        .withDeadlineAfter(30, TimeUnit.SECONDS)
        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .toList();
  }
}
