package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdjpb.DescribeRequest;
import dev.etcdj.proto.etcdjpb.InspectGrpc;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.config.ServerConfig;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: `Inspect.Usage` equals a scan of all revisions on every member: after random writes,
/// a compaction, a snapshot from the leader and a restart.
class UsageTest {
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);
  private static final Consumer<ServerConfig.Builder> SHORT_LOG =
      all ->
          all.storage(
                  storage ->
                      storage.snapshotCount(10).snapshotCatchupEntries(2).unsafeNoFsync(true))
              // The compaction then ends when the apply loop is idle.
              .compaction(compaction -> compaction.batchLimit(4));

  private final Random random = new Random(1);

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void equalsAFullScanOnEveryMember(@TempDir Path folder) throws Exception {
    try (DiskCluster cluster = new DiskCluster(folder, 3)) {
      cluster.begin(0, SHORT_LOG);
      cluster.begin(1, SHORT_LOG);
      cluster.awaitReady();
      List<PrefixUsage> expected = call(cluster, 0, this::writeAndScan);

      // No write follows the compaction, and the figures must drop all the same.
      TestMember.await(() -> expected.equals(call(cluster, 1, UsageTest::usage)));

      cluster.begin(2, SHORT_LOG);
      cluster.awaitReady();
      TestMember.await(() -> expected.equals(call(cluster, 2, UsageTest::usage)));
      TestMember.await(() -> call(cluster, 2, UsageTest::gotSnapshot));

      cluster.end(2);
      cluster.begin(2, SHORT_LOG);
      cluster.awaitReady();
      assertEquals(expected, call(cluster, 2, UsageTest::usage));
    }
  }

  private List<PrefixUsage> writeAndScan(ManagedChannel channel) {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    long newest = 0;
    for (int i = 0; i < 60; i++) {
      ByteString key = ByteString.copyFromUtf8("/" + random.nextInt(3) + "/" + random.nextInt(4));
      ByteString value =
          ByteString.copyFromUtf8("v".repeat(random.nextInt(2 << random.nextInt(16))));
      newest =
          (random.nextInt(4) == 0
                  ? kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build()).getHeader()
                  : kv.put(PutRequest.newBuilder().setKey(key).setValue(value).build()).getHeader())
              .getRevision();
    }
    long oldest = newest / 2;
    var _ = kv.compact(CompactionRequest.newBuilder().setRevision(oldest).build());

    Map<String, PrefixUsage.Builder> sums = new TreeMap<>();
    Map<ByteString, KeyValue> before = Map.of();
    for (long revision = oldest; revision <= newest; revision++) {
      Map<ByteString, KeyValue> now = new HashMap<>();
      kv.range(RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setRevision(revision).build())
          .getKvsList()
          .forEach(each -> now.put(each.getKey(), each));
      for (KeyValue old : before.values()) {
        if (!old.equals(now.get(old.getKey()))) {
          int deletion = now.containsKey(old.getKey()) ? 0 : old.getKey().size();
          PrefixUsage.Builder sum = sumOf(sums, old);
          sum.setHistoryBytes(sum.getHistoryBytes() + bytes(old) + deletion);
        }
      }
      before = now;
    }
    for (KeyValue live : before.values()) {
      PrefixUsage.Builder sum = sumOf(sums, live);
      sum.setKeys(sum.getKeys() + 1).setLiveBytes(sum.getLiveBytes() + bytes(live));
    }
    return sums.values().stream().map(PrefixUsage.Builder::build).toList();
  }

  private static PrefixUsage.Builder sumOf(Map<String, PrefixUsage.Builder> sums, KeyValue kv) {
    ByteString prefix = kv.getKey().substring(0, "/0/".length());
    return sums.computeIfAbsent(
        prefix.toStringUtf8(), _ -> PrefixUsage.newBuilder().setPrefix(prefix));
  }

  private static int bytes(KeyValue kv) {
    return kv.getKey().size() + kv.getValue().size();
  }

  private static List<PrefixUsage> usage(ManagedChannel channel) {
    return new ArrayList<>(
        InspectGrpc.newBlockingStub(channel)
            .usage(UsageRequest.newBuilder().setDepth(1).build())
            .getPrefixesList());
  }

  private static boolean gotSnapshot(ManagedChannel channel) {
    return InspectGrpc.newBlockingStub(channel)
        .describe(DescribeRequest.getDefaultInstance())
        .getMetrics()
        .contains("etcd_network_snapshot_receive_success{");
  }

  private static <T> T call(DiskCluster cluster, int member, Function<ManagedChannel, T> calls) {
    ManagedChannel channel = cluster.channel(member);
    try {
      return calls.apply(channel);
    } finally {
      channel.shutdownNow();
    }
  }
}
