package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.DowngradeInfo;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees what Downgrade accepts and refuses (CLUS-140..143), with the codes and texts that
/// etcd 3.7.1 answered to the same calls, and that the cluster version follows (RAFT-165).
class DowngradeTest {
  private TestMember member;

  @BeforeEach
  void start() throws Exception {
    member = TestMember.alone();
  }

  @AfterEach
  void stop() {
    member.close();
  }

  private String call(DowngradeAction action, String version) {
    return call(DowngradeRequest.newBuilder().setAction(action).setVersion(version).build());
  }

  private String call(DowngradeRequest request) {
    return MaintenanceGrpc.newBlockingStub(member.channel()).downgrade(request).getVersion();
  }

  private String refusal(DowngradeAction action, String version) {
    return assertThrows(StatusRuntimeException.class, () -> call(action, version)).getMessage();
  }

  private StatusResponse status() {
    return MaintenanceGrpc.newBlockingStub(member.channel())
        .status(StatusRequest.getDefaultInstance());
  }

  @Test
  void oneMinorVersionDownAndOneJobAtATime() throws Exception {
    assertEquals("3.7", call(DowngradeAction.VALIDATE, "3.6"));
    assertEquals("3.7", call(DowngradeAction.CANCEL, ""));
    for (String other : new String[] {"3.7", "3.5", "2.6"}) {
      assertEquals(
          "INVALID_ARGUMENT: etcdserver: invalid downgrade target version",
          refusal(DowngradeAction.ENABLE, other));
    }
    assertEquals(
        "INVALID_ARGUMENT: etcdserver: wrong downgrade target version format",
        refusal(DowngradeAction.VALIDATE, "v3.6"));
    DowngradeRequest unknown = DowngradeRequest.newBuilder().setActionValue(9).build();
    assertEquals(
        "UNKNOWN: etcdserver: unknown method",
        assertThrows(StatusRuntimeException.class, () -> call(unknown)).getMessage());

    assertEquals("3.7", call(DowngradeAction.ENABLE, "3.6.4"));
    DowngradeInfo job = status().getDowngradeInfo();
    assertEquals(
        DowngradeInfo.newBuilder().setEnabled(true).setTargetVersion("3.6.0").build(), job);
    assertEquals(
        "FAILED_PRECONDITION: etcdserver: cluster has a downgrade job in progress",
        refusal(DowngradeAction.VALIDATE, "3.6"));

    awaitStorageVersion("3.6.0");
    assertTrue(status().getDowngradeInfo().getEnabled(), "members still run the newer version");
    assertEquals("3.6", call(DowngradeAction.CANCEL, ""));
    assertEquals(DowngradeInfo.getDefaultInstance(), status().getDowngradeInfo());
    awaitStorageVersion("3.7.0");
  }

  @Test
  void theValidationNamesTheQuotaThatEtcdWouldNeed(@TempDir Path folder) throws Exception {
    try (DiskCluster cluster = new DiskCluster(folder, 1)) {
      cluster.start(config -> config.limits(limits -> limits.quotaBackendBytes(8 << 20)));
      ManagedChannel channel = cluster.channel(0);
      try {
        var maintenance = MaintenanceGrpc.newBlockingStub(channel);
        StatusRequest status = StatusRequest.getDefaultInstance();
        TestMember.await(() -> maintenance.status(status).getStorageVersion().equals("3.7.0"));
        DowngradeRequest.Builder request = DowngradeRequest.newBuilder().setVersion("3.6");
        assertEquals("3.7", maintenance.downgrade(request.build()).getVersion());

        ByteString zeros = ByteString.copyFrom(new byte[1 << 20]);
        for (int i = 0; i < 7; i++) {
          PutRequest put =
              PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setValue(zeros).build();
          var _ = KVGrpc.newBlockingStub(channel).put(put);
          TestMember.await(() -> maintenance.status(status).getDbSizeInUse() < 4 << 20);
        }
        String said =
            assertThrows(StatusRuntimeException.class, () -> maintenance.downgrade(request.build()))
                .getMessage();
        assertTrue(said.matches("FAILED_PRECONDITION: .*--quota-backend-bytes=9\\d{6} .*"), said);
        var _ = maintenance.downgrade(request.setAction(DowngradeAction.ENABLE).build());
        assertTrue(maintenance.status(status).getDowngradeInfo().getEnabled());
      } finally {
        channel.shutdownNow();
      }
    }
  }

  /// CLUS-114: an older member asks any of them before it joins.
  @Test
  void everyMemberTellsItsPeersOfTheJob(@TempDir Path folder) throws Exception {
    try (DiskCluster cluster = new DiskCluster(folder, 3);
        HttpClient http = HttpClient.newHttpClient()) {
      cluster.start(_ -> {});
      HttpRequest ask =
          HttpRequest.newBuilder(cluster.peerUrl(1).resolve("/downgrade/enabled"))
              .version(HttpClient.Version.HTTP_1_1)
              .build();
      assertEquals("false", http.send(ask, BodyHandlers.ofString()).body());
      ManagedChannel channel = cluster.channel(0);
      try {
        var maintenance = MaintenanceGrpc.newBlockingStub(channel);
        TestMember.await(
            () ->
                maintenance
                    .status(StatusRequest.getDefaultInstance())
                    .getStorageVersion()
                    .equals("3.7.0"));
        var _ =
            maintenance.downgrade(
                DowngradeRequest.newBuilder()
                    .setAction(DowngradeAction.ENABLE)
                    .setVersion("3.6")
                    .build());
      } finally {
        channel.shutdownNow();
      }
      assertEquals("true", http.send(ask, BodyHandlers.ofString()).body());
    }
  }

  private void awaitStorageVersion(String version) throws InterruptedException {
    TestMember.await(
        () -> {
          member.advance(TimeUnit.MILLISECONDS.toNanos(500));
          return status().getStorageVersion().equals(version);
        });
  }
}
