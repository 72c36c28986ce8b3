package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.testkit.MemberProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a cluster keeps every acknowledged write, and its watch stream stays complete, while
/// members are replaced, by real etcd's too, and while it grows and shrinks; each replacement costs
/// at most one change of leader, and members hold the same after it.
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
