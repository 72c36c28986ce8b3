package dev.etcdj.robustness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.testkit.MemberProcess;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: members at the lowest memory limit replicate the largest values, also to followers
/// that fall behind.
///
/// Method: five members with the launcher's options for 192 MiB. Two followers at a time pause
/// while more than a heap of values is written, and catch up beside the next writes.
@Slow
class LeastMemoryClusterTest {
  private static final int MEMBERS = 5;
  private static final String LIMIT = "--memory-limit=192MiB";

  @Test
  void followersCatchUpOnLargeValues(@TempDir Path folder) throws Exception {
    try (ProcessCluster cluster =
            new ProcessCluster(folder, MEMBERS, LIMIT, "--election-timeout=5000");
        ExecutorService clients = Executors.newFixedThreadPool(8)) {
      for (int i = 0; i < MEMBERS; i++) {
        cluster.member(i).jvmOptions(launcherOptions());
      }
      cluster.start();
      for (int round = 0; round < 4; round++) {
        int leader = cluster.leader();
        int first = leader + 1 + round % 2 * 2;
        var paused =
            List.of(cluster.member(first % MEMBERS), cluster.member((first + 1) % MEMBERS));
        for (MemberProcess follower : paused) {
          follower.pause();
        }
        putLargeValues(cluster.channel(leader), clients);
        for (MemberProcess follower : paused) {
          follower.resume();
        }
      }
      cluster.awaitHealthy();
      for (int i = 0; i < MEMBERS; i++) {
        assertTrue(cluster.member(i).running(), "member " + i);
        assertEquals(1 + 4 * 32, cluster.revision(i));
      }
    }
  }

  private static String[] launcherOptions() throws Exception {
    String script = ". ../../bin/lib/memory.sh; take_memory_limit %s; echo ${memory_options[@]}";
    Process shell = new ProcessBuilder("bash", "-c", script.formatted(LIMIT)).start();
    String always = "-XX:+ExitOnOutOfMemoryError -da ";
    return (always + new String(shell.getInputStream().readAllBytes(), UTF_8).strip()).split(" ");
  }

  private static void putLargeValues(ManagedChannel channel, ExecutorService clients)
      throws Exception {
    List<Callable<Object>> puts = new ArrayList<>();
    for (int i = 0; i < 32; i++) {
      byte[] value = new byte[1_100_000 + i * 14_000];
      new Random(i).nextBytes(value);
      var put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("key" + i))
              .setValue(ByteString.copyFrom(value))
              .build();
      puts.add(
          () -> KVGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES).put(put));
    }
    for (Future<Object> put : clients.invokeAll(puts)) {
      put.get();
    }
  }
}
