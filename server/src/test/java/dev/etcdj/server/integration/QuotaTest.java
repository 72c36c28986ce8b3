package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdjpb.DescribeRequest;
import dev.etcdj.proto.etcdjpb.InspectGrpc;
import dev.etcdj.proto.etcdjpb.QuotaUsage;
import dev.etcdj.proto.etcdjpb.QuotasRequest;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.PutResponse;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdServer;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member holds each prefix to its quota and harms no other, tells a user only of
/// prefixes that it may use, and follows its quota file. Method: one member with users.
class QuotaTest {
  private static final String QUOTAS =
      """
      quotas:
        - {prefix: /flood/, mode: enforce, live-bytes: 10kB}
        - {prefix: /teams/, mode: enforce, keys: 1}
        - {prefix: /teams/a/full/, mode: enforce, keys: 0}
        - {prefix: /secret/, mode: enforce, write-bytes-per-second: 1}
        - {prefix: /slow/, mode: enforce, write-bytes-per-second: 1}
      """;
  private static final String EXCEEDED = "RESOURCE_EXHAUSTED etcdserver: prefix quota exceeded: ";

  @TempDir static Path folder;
  private static EtcdServer server;
  private static ManagedChannel channel;
  private static Channel root;

  @BeforeAll
  static void start() throws Exception {
    Files.writeString(folder.resolve("password"), "secret");
    Path users =
        Files.writeString(
            folder.resolve("auth.yaml"),
            """
            users: {root: {password-file: password}, a: {password-file: password, roles: [a]}}
            roles: {a: [{prefix: /teams/a/, access: readwrite}]}
            """);
    Path quotas = replaceQuotas(QUOTAS);
    server =
        EtcdServer.builder()
            .settings(
                all ->
                    all.auth(auth -> auth.file(users).bcryptCost(4))
                        .limits(limits -> limits.prefixQuotaFile(quotas)))
            .start();
    channel =
        NettyChannelBuilder.forAddress(server.clientAddresses().getFirst()).usePlaintext().build();
    root = login("root");
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  @Test
  void aFloodEndsAtItsQuotaAndLeavesTheOthersWritable() throws Exception {
    List<Future<PutResponse>> flood = new ArrayList<>();
    for (int i = 1_000; i < 2_200; i++) {
      flood.add(KVGrpc.newFutureStub(root).put(request("/flood/" + i, 89)));
    }
    assertEquals("OK", put(root, "/quiet", 100_000));
    List<String> outcomes = new ArrayList<>();
    for (Future<PutResponse> put : flood) {
      outcomes.add(outcome(put));
    }

    String refusal = EXCEEDED + "\"/flood/\" is limited to 10000 live-bytes";
    assertEquals(List.of("OK", refusal), outcomes.stream().distinct().sorted().toList());
    assertEquals(10_000, quotas().getFirst().getUsed());
    String labels = "{mode=\"enforce\",prefix=\"/flood/\",resource=\"live-bytes\"} ";
    assertTrue(metrics().contains("etcdj_quota_limit" + labels + "10000\n"));
    assertTrue(metrics().contains("etcdj_quota_used" + labels + "10000\n"));
    assertTrue(metrics().contains("etcdj_quota_exceeded_total" + labels + "1100\n"));
    assertEquals("OK", put(root, "/quiet", 200_000));
    var alarms = MaintenanceGrpc.newBlockingStub(root).alarm(AlarmRequest.getDefaultInstance());
    assertEquals(List.of(), alarms.getAlarmsList());

    String stored = "/flood/" + (1_000 + outcomes.indexOf("OK"));
    assertEquals("OK", put(root, stored, 150));
    var _ =
        KVGrpc.newBlockingStub(root)
            .deleteRange(DeleteRangeRequest.newBuilder().setKey(text(stored)).build());
    assertEquals("OK", put(root, "/flood/last", 89));
  }

  @Test
  void aUserLearnsOfNoPrefixOutsideItsPermissionsAndCannotUseItUp() throws Exception {
    Channel user = login("a");
    assertEquals(
        EXCEEDED + "\"/teams/a/full/\" is limited to 0 keys", put(user, "/teams/a/full/k", 1));
    assertEquals("OK", put(user, "/teams/a/1", 1));
    assertEquals(
        EXCEEDED
            + "the limit also covers keys outside the user's permissions; ask an administrator",
        put(user, "/teams/a/2", 1));
    assertEquals(EXCEEDED + "\"/teams/\" is limited to 1 keys", put(root, "/teams/a/2", 1));

    String denied = "PERMISSION_DENIED etcdserver: permission denied";
    assertEquals(denied, put(user, "/teams/b/1", 1));
    assertEquals(denied, put(user, "/secret/1", 1_000));
    assertEquals("OK", put(root, "/secret/1", 1_000));
    assertEquals(
        EXCEEDED + "\"/secret/\" is limited to 1 write-bytes-per-second",
        put(root, "/secret/2", 1));
  }

  @Test
  void aFailedComparisonLeavesNoDebt() throws Exception {
    String debt =
        "etcdj_quota_debt_bytes{mode=\"enforce\",prefix=\"/slow/\","
            + "resource=\"write-bytes-per-second\"} ";
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(text("/slow/k")).setVersion(7))
            .addSuccess(RequestOp.newBuilder().setRequestPut(request("/slow/k", 95_000)))
            .build();
    assertFalse(KVGrpc.newBlockingStub(root).txn(txn).getSucceeded());
    assertTrue(metrics().contains(debt + "0\n"));
    assertEquals("OK", put(root, "/slow/k", 95_000));
    assertTrue(metrics().contains(debt + "9"));
  }

  @Test
  void aBadFileKeepsTheLimitsAndAGoodOneReplacesThem() throws Exception {
    replaceQuotas("quotas: [{prefix: /new/, keys: 0}]");
    TestMember.await(() -> metrics().contains("etcdj_quota_file_valid 0\n"));
    replaceQuotas("quotas:\n");
    TestMember.await(() -> metrics().contains("etcdj_quota_file_failures_total 2\n"));
    assertEquals(5, quotas().size());

    replaceQuotas(QUOTAS + "  - {prefix: /new/, mode: enforce, keys: 0}");
    TestMember.await(() -> metrics().contains("etcdj_quota_file_valid 1\n"));
    assertTrue(put(root, "/new/k", 1).startsWith(EXCEEDED));
    assertTrue(metrics().contains("etcdj_quota_file_failures_total 2\n"));
  }

  @Test
  void aMemberDoesNotStartWithoutItsFile() {
    Path missing = folder.resolve("missing.yaml");
    var builder =
        EtcdServer.builder().settings(all -> all.limits(limits -> limits.prefixQuotaFile(missing)));
    assertEquals(
        "--prefix-quota-file %s: open %s: no such file or directory".formatted(missing, missing),
        assertThrows(StartException.class, builder::start).getMessage());
  }

  private static Path replaceQuotas(String yaml) throws IOException {
    Path next = Files.writeString(folder.resolve("next"), yaml);
    return Files.move(next, folder.resolve("quotas.yaml"), StandardCopyOption.ATOMIC_MOVE);
  }

  private static List<QuotaUsage> quotas() {
    return InspectGrpc.newBlockingStub(root)
        .quotas(QuotasRequest.getDefaultInstance())
        .getQuotasList();
  }

  private static String metrics() {
    return InspectGrpc.newBlockingStub(root)
        .describe(DescribeRequest.getDefaultInstance())
        .getMetrics();
  }

  private static String put(Channel user, String key, int valueBytes) throws InterruptedException {
    return outcome(KVGrpc.newFutureStub(user).put(request(key, valueBytes)));
  }

  private static String outcome(Future<PutResponse> put) throws InterruptedException {
    try {
      put.get();
      return "OK";
    } catch (ExecutionException e) {
      Status status = Status.fromThrowable(e);
      return status.getCode() + " " + status.getDescription();
    }
  }

  private static PutRequest request(String key, int valueBytes) {
    return PutRequest.newBuilder().setKey(text(key)).setValue(text("v".repeat(valueBytes))).build();
  }

  private static Channel login(String user) {
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder().setName(user).setPassword("secret").build();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        AuthGrpc.newBlockingStub(channel).authenticate(login).getToken());
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
