package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a follower that lacks 200 MB of entries gets them from the WAL of a leader that was
/// elected meanwhile, and that leader needs no heap for them (RAFT-150).
///
/// Method: real processes with heaps of a third of the lag. Both other members restart before the
/// follower returns, so the leader has neither its entries nor its position in memory.
@Slow
class WalCatchUpTest {
  private static final int ENTRIES = 2_000;
  private static final int VALUE_BYTES = 100_000;

  @Test
  void aNewLeaderServesALaggingFollowerFromItsWal(@TempDir Path folder) throws Exception {
    // With this count, a snapshot record lies between the entries that the follower lacks.
    try (ProcessCluster cluster = new ProcessCluster(folder, 3, "--snapshot-count=1500")) {
      for (int i = 0; i < 3; i++) {
        cluster.member(i).jvmOptions("-Xmx64m", "-XX:+ExitOnOutOfMemoryError");
      }
      cluster.start();
      put(cluster, 10);
      cluster.compareMembers(cluster.revision(0));
      cluster.member(2).kill();
      cluster.member(0).awaitHealthy(Duration.ofSeconds(60));
      put(cluster, ENTRIES);
      for (int i = 0; i < 2; i++) {
        cluster.member(i).kill();
        cluster.member(i).start();
        cluster.member(i).awaitHealthy(Duration.ofSeconds(60));
      }

      cluster.member(2).start();
      cluster.awaitHealthy();
      cluster.reconnect();
      cluster.compareMembers(cluster.revision(0));
      assertTrue(cluster.revision(2) > ENTRIES);
      assertFalse(cluster.member(2).logText().contains("applied snapshot"));
      assertTrue(cluster.member(0).running() && cluster.member(1).running());
    }
  }

  private static void put(ProcessCluster cluster, int count) {
    SplittableRandom random = new SplittableRandom(count);
    byte[] value = new byte[VALUE_BYTES];
    for (int i = 0; i < count; i++) {
      random.nextBytes(value);
      KVGrpc.newBlockingStub(cluster.channel(0))
          .withDeadlineAfter(20, TimeUnit.SECONDS)
          .withWaitForReady()
          .put(
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("key-" + i % 50))
                  .setValue(ByteString.copyFrom(value))
                  .build());
    }
  }
}
