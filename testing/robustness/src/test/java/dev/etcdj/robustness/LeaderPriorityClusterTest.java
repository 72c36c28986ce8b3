package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: the member with the highest `--leader-priority` leads after a start, and again after
/// it was killed and has caught up; no write fails for that.
///
/// Method: three member processes; one client puts without a pause through a member that is never
/// killed.
@Slow
class LeaderPriorityClusterTest {
  private static final int PREFERRED = 2;
  private static final String HANDED_OVER = "handed over to a member of higher priority";

  private final Queue<String> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger written = new AtomicInteger();
  private volatile boolean stopping;

  @Test
  void thePreferredMemberLeadsWheneverItCan(@TempDir Path folder) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 3)) {
      cluster.member(PREFERRED).spec().set("--leader-priority=100");
      cluster.start();
      Thread writer = Thread.ofVirtual().start(() -> write(cluster));
      awaitPreferred(cluster);
      assertEquals(0, failures.size(), failures::toString);

      cluster.member(PREFERRED).kill();
      cluster.member(0).awaitHealthy(Duration.ofSeconds(60));
      cluster.member(PREFERRED).start();
      cluster.awaitHealthy();
      assertTrue(cluster.leader() != PREFERRED, "it has only come back");
      failures.clear();
      int before = written.get();
      awaitPreferred(cluster);
      assertTrue(written.get() > before + 100, "hardly anything was written");
      stopping = true;
      writer.join();
      assertEquals(0, failures.size(), failures::toString);
      assertTrue((cluster.member(0).logText() + cluster.member(1).logText()).contains(HANDED_OVER));
    }
  }

  private static void awaitPreferred(ProcessCluster cluster) throws Exception {
    for (int look = 0; cluster.leader() != PREFERRED; look++) {
      assertTrue(look < 300, "another member still leads");
      Thread.sleep(200);
    }
  }

  private void write(ProcessCluster cluster) {
    while (!stopping) {
      try {
        var _ =
            KVGrpc.newBlockingStub(cluster.channel(0))
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .put(
                    PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setValue(ByteString.copyFromUtf8("put " + written.incrementAndGet()))
                        .build());
      } catch (StatusRuntimeException failed) {
        failures.add(String.valueOf(failed.getMessage()));
      }
    }
  }
}
