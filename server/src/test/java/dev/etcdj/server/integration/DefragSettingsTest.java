package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.config.Feature;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees what the settings around a defragmentation do to a member on disk.
class DefragSettingsTest {
  private static final int MIB = 1 << 20;
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final ByteString VALUE = ByteString.copyFrom(new byte[MIB]);

  private final List<ManagedChannel> channels = new ArrayList<>();
  private DiskCluster cluster;

  @BeforeEach
  void prepare(@TempDir Path folder) throws Exception {
    cluster = new DiskCluster(folder, 1);
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  private ManagedChannel connect() {
    channels.add(cluster.channel(0));
    return channels.getLast();
  }

  /// MAINT-8
  @Test
  void aStartDefragmentsIfThatFreesEnough() throws Exception {
    cluster.start(all -> all.storage(storage -> storage.compressValues(false)));
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(connect());
    for (int i = 0; i < 9; i++) {
      kv.put(PutRequest.newBuilder().setKey(KEY).setValue(VALUE).build());
    }
    File store = cluster.dataDir(0).resolve("member/snap/db").toFile();
    TestMember.await(() -> store.length() > 9 * MIB);
    kv.compact(CompactionRequest.newBuilder().setRevision(10).setPhysical(true).build());

    restartWithThreshold(20 * MIB);
    assertTrue(store.length() > 9 * MIB);
    restartWithThreshold(4 * MIB);
    assertTrue(store.length() < 2 * MIB, store.length() + " bytes");
    RangeRequest get = RangeRequest.newBuilder().setKey(KEY).build();
    assertEquals(VALUE, KVGrpc.newBlockingStub(connect()).range(get).getKvs(0).getValue());
  }

  private void restartWithThreshold(long bytes) throws Exception {
    cluster.end(0);
    cluster.start(all -> all.storage(storage -> storage.defragThresholdBytes(bytes)));
  }

  /// MAINT-7
  @Test
  void probesAreToldOfItWhenTheFeatureIsOn() throws Exception {
    cluster.start(
        all -> all.features(gates -> gates.set(Map.of(Feature.STOP_GRPC_SERVICE_ON_DEFRAG, true))));
    var health =
        HealthGrpc.newBlockingStub(connect())
            .withDeadlineAfter(20, TimeUnit.SECONDS)
            .watch(HealthCheckRequest.getDefaultInstance());
    assertEquals("SERVING", health.next().getStatus().name());

    var _ =
        MaintenanceGrpc.newBlockingStub(connect())
            .defragment(DefragmentRequest.getDefaultInstance());

    assertEquals("NOT_SERVING", health.next().getStatus().name());
    assertEquals("SERVING", health.next().getStatus().name());
  }
}
