package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.testkit.MemberProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a leader whose disk stops answering does not take the cluster's writes with it: it
/// hands leadership over, and goes on as a follower once its disk answers.
///
/// Method: three member processes; strace holds up each fdatasync of the leader. Needs strace.
@Slow
class StalledDiskTest {
  private static final String STALL_MICROS = "8000000";
  private static final String HANDED_OVER = "leadership was handed over";

  @Test
  void writesGoOnWhileTheLeadersDiskStandsStill(@TempDir Path folder) throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/strace")), "needs strace");
    try (ProcessCluster cluster = new ProcessCluster(folder, 3)) {
      cluster.start();
      put(cluster, 0, "before");
      int leader = cluster.leader();
      int other = (leader + 1) % cluster.size();
      Process stall = stallSyncs(cluster.member(leader), STALL_MICROS);
      try {
        long began = System.nanoTime();
        put(cluster, other, "during");
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        assertTrue(took.toMillis() < 7_000, "the put waited for the disk: " + took);
        for (int look = 0; !cluster.member(leader).logText().contains(HANDED_OVER); look++) {
          assertTrue(look < 70, "it still leads");
          Thread.sleep(100);
        }
        assertTrue(cluster.leader() != leader);
        assertTrue(handOvers(cluster.member(leader)).endsWith(" 1"));
      } finally {
        stall.destroy();
        stall.waitFor();
      }
      cluster.awaitHealthy();
      put(cluster, leader, "after");
    }
  }

  @Test
  void aLeaderWhoseSyncsStaySlowHandsOver(@TempDir Path folder) throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/strace")), "needs strace");
    // The long election timeout keeps a busy machine from giving the leader another reason.
    try (ProcessCluster cluster = new ProcessCluster(folder, 3, "--election-timeout=3000")) {
      cluster.start();
      int leader = cluster.leader();
      Process slow = stallSyncs(cluster.member(leader), "300000");
      try {
        for (int look = 0; !cluster.member(leader).logText().contains(HANDED_OVER); look++) {
          assertTrue(look < 600, "it still leads");
          put(cluster, (leader + 1) % cluster.size(), "during");
          Thread.sleep(100);
        }
        assertTrue(cluster.member(leader).logText().contains("above --leader-fsync-limit"));
      } finally {
        slow.destroy();
        slow.waitFor();
      }
    }
  }

  private static Process stallSyncs(MemberProcess member, String micros) throws Exception {
    Process strace =
        new ProcessBuilder(
                "strace",
                "-f",
                "-o",
                "/dev/null",
                "-p",
                String.valueOf(member.pid()),
                "-e",
                "trace=fdatasync",
                "-e",
                "inject=fdatasync:delay_enter=" + micros)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    // It says so once it holds the process. What follows are a few lines for each thread.
    assertTrue(strace.errorReader().readLine().contains("attached"));
    return strace;
  }

  private static void put(ProcessCluster cluster, int member, String value) {
    var _ =
        KVGrpc.newBlockingStub(cluster.channel(member))
            .withDeadlineAfter(20, TimeUnit.SECONDS)
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
  }

  private static String handOvers(MemberProcess member) throws Exception {
    return member
        .get("/metrics")
        .lines()
        .filter(line -> line.startsWith("etcdj_server_leadership_hand_overs_total"))
        .findFirst()
        .orElseThrow();
  }
}
