package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.testkit.MemberProcess;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: with `--auto-refetch` a member that differs is repaired and writes go on, without an
/// operator and without the end of its process.
///
/// Method: three member processes. A key's version is changed in the store of one while it is
/// stopped, so that the puts of that key, which go on all the time, have another effect there.
@Slow
class AutoRefetchProcessTest {
  private static final Duration LIMIT = Duration.ofSeconds(120);

  @Test
  void aMemberThatDiffersRepairsItself(@TempDir Path folder) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 3, "--auto-refetch")) {
      cluster.start();
      long revision = put(cluster);
      assertEquals(revision, cluster.revision(2));
      MemberProcess member = cluster.member(2);
      member.terminate();
      changeVersion(folder.resolve("m2/member/snap"), revision);
      member.start();
      member.awaitHealthy(LIMIT);

      long deadline = System.nanoTime() + LIMIT.toNanos();
      boolean fetched;
      do {
        assertTrue(System.nanoTime() < deadline && member.running(), member.logText());
        Thread.sleep(20);
        fetched = member.logText().contains("fetched everything from the cluster");
        revision = put(cluster);
      } while (!fetched || revision == 0);

      member.awaitHealthy(LIMIT);
      cluster.reconnect();
      assertTrue(cluster.revision(2) >= revision);
      assertEquals(cluster.hash(0, revision).getHash(), cluster.hash(2, revision).getHash());
      assertEquals(143, member.terminate());
    }
  }

  /// The revision, or 0 when the put is refused, as it is during the alarm.
  private static long put(ProcessCluster cluster) {
    try {
      return KVGrpc.newBlockingStub(cluster.channel(0))
          .withDeadlineAfter(20, TimeUnit.SECONDS)
          .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build())
          .getHeader()
          .getRevision();
    } catch (StatusRuntimeException refused) {
      return 0;
    }
  }

  private static void changeVersion(Path store, long revision) throws Exception {
    BackendOptions options = BackendOptions.of(System::nanoTime, () -> {});
    byte[] key = RevisionKey.encode(revision, 0, false);
    try (LmdbBackend backend = LmdbBackend.open(store, LmdbOptions.DEFAULT, options);
        ReadView view = backend.read()) {
      KeyValue row = KeyValue.parseFrom(view.get(Bucket.KEY, key));
      WriteBatch change = backend.begin();
      change.put(Bucket.KEY, key, row.toBuilder().setVersion(7).build().toByteArray());
      change.publish();
    }
  }
}
