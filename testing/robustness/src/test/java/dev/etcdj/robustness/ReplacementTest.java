package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.testkit.MemberProcess;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a cluster keeps every acknowledged write, and its watch stream stays complete, while
/// members are replaced, by real etcd's too, and while it grows and shrinks; each replacement costs
/// at most one change of leader, and members hold the same after it. A removed member exits with
/// status 0, also if it was down at the time. Source: CLUS-76..103.
///
/// Method: as [KillTest], with members that join as learners, are promoted, and then others
/// removed, the leader first. The long run is `-Dreplacements=30 -Dsizes=5,1 -Dkeys=100000
/// -Dmigration.etcd=FILE`: how many members are replaced, the sizes that a cluster of one takes,
/// what the store holds before a cluster of etcd's moves to us and back.
class ReplacementTest {
  private static final int CLIENTS = 24;
  private static final long PAUSE_MILLIS = 20;
  private static final List<String> OURS = MemberProcess.javaCommand();

  @Test
  void membersAreReplaced(@TempDir Path folder) throws Exception {
    whileWriting(
        new ProcessCluster(folder, 3),
        cluster -> {
          for (int i = 0; i < Integer.getInteger("replacements", 1); i++) {
            boolean leads = i % 2 == 0;
            replace(cluster, leads ? cluster.leader() : cluster.voters().getFirst(), OURS);
          }
        });
  }

  @Test
  void aRemovedMemberExitsAndIsForgotten(@TempDir Path folder) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 4)) {
      cluster.start();
      List<Long> ids = cluster.voters().stream().map(cluster::id).toList();
      MemberPromoteRequest promotion = MemberPromoteRequest.newBuilder().setID(ids.get(0)).build();
      for (int asked : cluster.voters()) {
        // Followers forward the request, and must pass on the leader's refusal.
        var members = ClusterGrpc.newBlockingStub(cluster.channel(asked));
        var refusal =
            assertThrows(StatusRuntimeException.class, () -> members.memberPromote(promotion));
        assertEquals(RpcError.MEMBER_NOT_LEARNER.text(), refusal.getStatus().getDescription());
      }

      try {
        cluster.askForRemoval(ids.get(3), 3);
      } catch (StatusRuntimeException e) {
        // The member may learn of its own removal from its peers first. On etcd that call fails
        // too.
        assertEquals(Status.Code.UNAVAILABLE, e.getStatus().getCode(), e::toString);
      }
      assertExitsAsRemoved(cluster, 3);

      cluster.member(2).kill();
      cluster.voters().removeAll(List.of(2, 3));
      cluster.askForRemoval(ids.get(2), cluster.leader());
      cluster.member(2).start();
      assertExitsAsRemoved(cluster, 2);

      cluster.compareMembers(cluster.revision(0));
      for (int i : cluster.voters()) {
        String metrics = cluster.member(i).get("/metrics");
        for (int peer = 0; peer < ids.size(); peer++) {
          String known =
              "etcd_network_known_peers{Local=\"%x\",Remote=\"%x\"} %d\n"
                  .formatted(ids.get(i), ids.get(peer), cluster.voters().contains(peer) ? 1 : 0);
          assertTrue(metrics.contains(known), known);
        }
      }
    }
  }

  private static void assertExitsAsRemoved(ProcessCluster cluster, int i) throws Exception {
    assertEquals(0, cluster.member(i).awaitExit(Duration.ofSeconds(120)));
    String log = cluster.member(i).logText();
    assertTrue(log.contains("the member has been permanently removed from the cluster"), log);
  }

  @Test
  void aClusterGrowsAndShrinks(@TempDir Path folder) throws Exception {
    whileWriting(
        new ProcessCluster(folder, 1),
        cluster -> {
          for (String size : System.getProperty("sizes", "2,1").split(",")) {
            while (cluster.voters().size() < Integer.parseInt(size)) {
              cluster.join(OURS);
            }
            while (cluster.voters().size() > Integer.parseInt(size)) {
              cluster.remove(cluster.voters().getFirst());
            }
          }
        });
  }

  @Test
  @EnabledIfSystemProperty(named = "migration.etcd", matches = ".+")
  void aClusterMovesFromEtcdToUsAndBack(@TempDir Path folder) throws Exception {
    List<String> theirs = List.of(System.getProperty("migration.etcd"));
    whileWriting(
        new ProcessCluster(folder, 3, theirs, port -> port),
        cluster -> {
          Possessions before = Possessions.create(cluster, Integer.getInteger("keys", 5_000));
          for (List<String> program : List.of(OURS, theirs)) {
            for (int i = 0; i < 3; i++) {
              replace(cluster, cluster.voters().getFirst(), program);
            }
            before.check(cluster);
          }
        });
  }

  private static void replace(ProcessCluster cluster, int leaving, List<String> program)
      throws Exception {
    long term = cluster.term();
    cluster.join(program);
    cluster.remove(leaving);
    long changes = cluster.term() - term;
    assertTrue(changes <= 1, changes + " changes of leader");
    cluster.compareMembers(cluster.revision(cluster.voters().getFirst()));
  }

  private interface Change {
    void to(ProcessCluster cluster) throws Exception;
  }

  private static void whileWriting(ProcessCluster created, Change change) throws Exception {
    History history = new History();
    try (ProcessCluster cluster = created) {
      cluster.start();
      try (Follower follower = new Follower(cluster, history)) {
        try (Writers writers = new Writers(cluster, history, CLIENTS, PAUSE_MILLIS, 1)) {
          change.to(cluster);
          System.out.printf(
              "%d members came, %d are left, %d puts acknowledged, longest pause of each client %s ms%n",
              cluster.size(),
              cluster.voters().size(),
              history.acknowledgedCount(),
              writers.longestPausesMillis());
        }
        long revision = cluster.revision(cluster.voters().getFirst());
        follower.await(revision, Duration.ofSeconds(60));
        cluster.compareMembers(revision);
      }
      history.check();
      assertTrue(history.acknowledgedCount() > 200, "hardly anything was written");
    }
  }
}
