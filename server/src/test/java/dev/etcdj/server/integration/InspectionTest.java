package dev.etcdj.server.integration;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.etcdj.server.integration.TestMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdjpb.InspectGrpc;
import dev.etcdj.proto.etcdjpb.LeaseHolder;
import dev.etcdj.proto.etcdjpb.LeaseHoldersRequest;
import dev.etcdj.proto.etcdjpb.RequestStage;
import dev.etcdj.proto.etcdjpb.SlowRequest;
import dev.etcdj.proto.etcdjpb.SlowRequestsRequest;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.WatchStreamInfo;
import dev.etcdj.proto.etcdjpb.WatchStreamsRequest;
import dev.etcdj.proto.etcdjpb.WatchedRange;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.server.config.flags.ConfigLoader;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: the slow log, the top lists and the audit log see the requests of every transport,
/// hold no value or password, and are served to root alone.
///
/// Method: one member with authentication, for which every request is slow. Each test has keys of
/// its own.
@Timeout(60)
class InspectionTest {
  private static final String SECRET = "s3cret";

  @TempDir static Path folder;
  private static EtcdServer server;
  private static ManagedChannel channel;
  private static int metricsPort;
  private static String rootToken;
  private static Channel root;
  private static Channel alice;

  @BeforeAll
  static void start() throws Exception {
    Files.writeString(folder.resolve("password"), SECRET);
    Files.writeString(
        folder.resolve("users.yaml"),
        """
        users:
          root: {password-file: password}
          alice: {password-file: password, roles: [own]}
        roles:
          own:
            - {prefix: /alice/, access: readwrite}
        """);
    metricsPort = FreePorts.next();
    String[] flags = {
      "--data-dir=" + folder.resolve("data"),
      "--unsafe-no-fsync",
      "--listen-client-urls=http://127.0.0.1:0",
      "--advertise-client-urls=http://127.0.0.1:0",
      "--listen-peer-urls=http://127.0.0.1:" + FreePorts.next(),
      "--listen-metrics-urls=http://127.0.0.1:" + metricsPort,
      "--bcrypt-cost=4",
      "--auth-file=" + folder.resolve("users.yaml"),
      "--warning-unary-request-duration=1ns",
      "--audit-log-path=" + folder.resolve("audit.log")
    };
    var run = (ConfigLoader.Request.Run) new ConfigLoader(Map.of(), "").load(flags);
    server = EtcdServer.start(run.config());
    server.ready().get(30, TimeUnit.SECONDS);
    channel =
        NettyChannelBuilder.forAddress(server.clientAddresses().getFirst()).usePlaintext().build();
    rootToken = token("root", SECRET);
    root = with(channel, rootToken);
    alice = with(channel, token("alice", SECRET));
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  private static String token(String user, String password) {
    return AuthGrpc.newBlockingStub(channel)
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(password).build())
        .getToken();
  }

  private static Channel with(Channel connection, String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        connection, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static PutRequest.Builder put(String key) {
    return PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(SECRET));
  }

  private static BlockingClientCall<WatchRequest, WatchResponse> watch(Channel as, String key)
      throws Exception {
    var stream = WatchGrpc.newBlockingV2Stub(as).watch();
    var create = WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key));
    assertTrue(stream.write(WatchRequest.newBuilder().setCreateRequest(create).build()));
    assertTrue(stream.read().getCreated());
    return stream;
  }

  private static HttpResponse<String> post(int port, String path, String token, String body)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .POST(HttpRequest.BodyPublishers.ofString(body));
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(
          (token.isEmpty() ? request : request.header("Authorization", token)).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  private static int port() {
    return server.clientAddresses().getFirst().getPort();
  }

  private static SlowRequest slow(String method, String key) {
    List<SlowRequest> all =
        InspectGrpc.newBlockingStub(root)
            .slowRequests(SlowRequestsRequest.getDefaultInstance())
            .getRequestsList();
    assertFalse(all.toString().contains(SECRET));
    List<SlowRequest> found =
        all.stream()
            .filter(slow -> slow.getMethod().endsWith(method))
            .filter(slow -> slow.getKey().toStringUtf8().equals(key))
            .toList();
    assertEquals(1, found.size(), all::toString);
    assertTrue(found.getFirst().getAddress().startsWith("127.0.0.1:"));
    return found.getFirst();
  }

  private static List<String> stages(SlowRequest slow) {
    return slow.getStagesList().stream().map(RequestStage::getName).toList();
  }

  @Test
  void theSlowLogHasWritesReadsAndWatchCreations() throws Exception {
    var kv = KVGrpc.newBlockingStub(alice);
    var _ = kv.put(put("/alice/slow/1").build());
    RangeRequest list =
        RangeRequest.newBuilder()
            .setKey(copyFromUtf8("/alice/slow/"))
            .setRangeEnd(copyFromUtf8("/alice/slow0"))
            .build();
    int listBytes = kv.range(list).getSerializedSize();
    kv.rangeStream(list).forEachRemaining(_ -> {});
    watch(alice, "/alice/slow/1").cancel("done", null);
    assertEquals(200, post(port(), "/v3/kv/put", rootToken, "{\"key\":\"anNvbg==\"}").statusCode());

    SlowRequest write = slow("/Put", "/alice/slow/1");
    assertEquals("alice", write.getUser());
    assertEquals("key:\"/alice/slow/1\" value_size:6", write.getContent());
    assertEquals(
        List.of("admission", "queue", "fsync", "quorum", "apply", "respond"), stages(write));
    SlowRequest read = slow("/Range", "/alice/slow/");
    assertEquals(list.getRangeEnd(), read.getRangeEnd());
    assertEquals(
        List.<Long>of((long) list.getSerializedSize(), 1L, (long) listBytes),
        List.of(read.getRequestBytes(), read.getResponseCount(), read.getResponseBytes()));
    assertEquals(List.of("read-index", "read"), stages(read));
    assertEquals(1, slow("/RangeStream", "/alice/slow/").getResponseCount());
    assertEquals("alice", slow("/Watch", "/alice/slow/1").getUser());
    assertEquals("root", slow("/Put", "json").getUser());
  }

  @Test
  void theTopListsCountRequestsAndEvents() throws Exception {
    var watcher = watch(root, "/alice/hot");
    ByteString value = ByteString.copyFrom(new byte[20_000]);
    for (int i = 0; i < 5; i++) {
      var _ = KVGrpc.newBlockingStub(alice).put(put("/alice/hot").setValue(value).build());
      assertEquals(1, watcher.read().getEventsCount());
    }
    watcher.cancel("done", null);

    TopEntry key = top(TopRequest.Group.KEY, "/alice/hot");
    assertEquals(List.of(1L, 5L), List.of(key.getReads(), key.getWrites()));
    assertFalse(key.getEstimated());
    assertTrue(top(TopRequest.Group.USER, "alice").getRequestBytes() > 100_000);
    assertTrue(top(TopRequest.Group.USER, "root").getResponseBytes() > 100_000);
  }

  private static TopEntry top(TopRequest.Group group, String name) {
    return InspectGrpc.newBlockingStub(root)
        .top(TopRequest.newBuilder().setGroup(group).setLimit(100).build())
        .getEntriesList()
        .stream()
        .filter(entry -> entry.getName().toStringUtf8().equals(name))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aWatcherThatDoesNotReadLeadsTheStreams() throws Exception {
    ManagedChannel narrow =
        NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
            .usePlaintext()
            .flowControlWindow(16 << 10)
            .build();
    var healthy = watch(root, "/quiet");
    try {
      var _ = watch(with(narrow, token("alice", SECRET)), "/alice/unread");
      var inspect = InspectGrpc.newBlockingStub(root);
      Supplier<List<WatchStreamInfo>> streams =
          () -> inspect.watchStreams(WatchStreamsRequest.getDefaultInstance()).getStreamsList();
      PutRequest put =
          put("/alice/unread").setValue(ByteString.copyFrom(new byte[100_000])).build();
      await(
          () -> {
            var _ = KVGrpc.newBlockingStub(alice).put(put);
            WatchStreamInfo first = streams.get().getFirst();
            // The first stalls end, because the client takes one message ahead.
            return first.getStalledMillis() > 200 && first.getBacklogRevisions() > 1;
          });

      WatchStreamInfo stalled = streams.get().getFirst();
      assertEquals("alice", stalled.getUser());
      assertEquals(1, stalled.getWatchers());
      assertEquals(
          List.of(range("/alice/unread", stalled.getBacklogRevisions())), stalled.getRangesList());
      assertTrue(
          streams.get().stream()
              .anyMatch(stream -> stream.getRangesList().equals(List.of(range("/quiet", 0)))));
    } finally {
      healthy.cancel("done", null);
      narrow.shutdownNow();
    }
  }

  private static WatchedRange range(String key, long backlog) {
    return WatchedRange.newBuilder().setKey(copyFromUtf8(key)).setBacklogRevisions(backlog).build();
  }

  @Test
  void leasesAreListedByTheirKeys() {
    for (int id = 1; id <= 3; id++) {
      var _ =
          LeaseGrpc.newBlockingStub(root)
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(600).build());
      for (int i = 1; i < id; i++) {
        var _ = KVGrpc.newBlockingStub(root).put(put("/l" + id + "/" + i).setLease(id).build());
      }
    }
    var leases =
        InspectGrpc.newBlockingStub(root).leaseHolders(LeaseHoldersRequest.getDefaultInstance());
    assertEquals(3, leases.getTotalLeases());
    assertEquals(List.of(holder(3, 2, "/l3/"), holder(2, 1, "/l2/1")), leases.getLeasesList());
  }

  private static LeaseHolder holder(long id, long keys, String prefix) {
    return LeaseHolder.newBuilder()
        .setId(id)
        .setGrantedTtl(600)
        .setKeys(keys)
        .setPrefix(copyFromUtf8(prefix))
        .build();
  }

  @Test
  void onlyRootIsAnsweredAndOnlyOnTheClientPort() throws Exception {
    StatusRuntimeException refused =
        assertThrows(
            StatusRuntimeException.class,
            () -> InspectGrpc.newBlockingStub(alice).top(TopRequest.getDefaultInstance()));
    assertEquals(Status.Code.PERMISSION_DENIED, refused.getStatus().getCode());
    String path = "/v3/inspect/describe";
    assertEquals(400, post(port(), path, "", "{}").statusCode());
    assertEquals(404, post(metricsPort, path, rootToken, "{}").statusCode());

    JsonObject member = parse(post(port(), path, rootToken, "{}").body());
    assertEquals("4", member.getAsJsonObject("settings").get("bcrypt-cost").getAsString());
    assertTrue(member.get("metrics").getAsString().contains("\netcdj_audit_dropped_lines_total 0"));
  }

  private static JsonObject parse(String json) {
    return JsonParser.parseString(json).getAsJsonObject();
  }

  private static String auditText() {
    try {
      String text = Files.readString(folder.resolve("audit.log"));
      return text.substring(0, text.lastIndexOf('\n') + 1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// The one line that contains `text`, without the fields that vary, and with single quotes.
  private static String audited(String text) throws InterruptedException {
    Predicate<String> matches = line -> line.contains(text);
    await(() -> auditText().lines().anyMatch(matches));
    List<String> lines = auditText().lines().filter(matches).toList();
    assertEquals(1, lines.size(), lines::toString);
    JsonObject line = parse(lines.getFirst());
    assertTrue(line.remove("address").getAsString().matches("127.0.0.1:\\d+|member"));
    assertEquals("default", line.remove("member").getAsString());
    line.remove("ts");
    return line.toString().replace('"', '\'');
  }

  @Test
  void theAuditLogHasChanges() throws Exception {
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(copyFromUtf8("/alice/absent"))
                    .setTarget(Compare.CompareTarget.VALUE)
                    .setValue(copyFromUtf8(SECRET)))
            .addSuccess(RequestOp.newBuilder().setRequestPut(put("/alice/skipped")))
            .addFailure(RequestOp.newBuilder().setRequestPut(put("/alice/taken")))
            .build();
    var kv = KVGrpc.newBlockingStub(alice);
    var _ = kv.txn(txn.toBuilder().clearFailure().build());
    long revision = kv.txn(txn).getHeader().getRevision();
    var _ =
        AuthGrpc.newBlockingStub(root)
            .userAdd(AuthUserAddRequest.newBuilder().setName("bob").setPassword(SECRET).build());

    assertEquals(
        "{'user':'alice','method':'/etcdserverpb.KV/Txn','key':'/alice/taken','succeeded':false,"
            + "'ops':[{'op':'put','key':'/alice/taken','value_size':6}],"
            + "'revision':%d,'result':'ok'}".formatted(revision),
        audited("KV/Txn"));
    assertEquals(
        "{'user':'root','method':'/etcdserverpb.Auth/UserAdd','request':{'name':'bob'},"
            + "'revision':%d,'result':'ok'}".formatted(revision),
        audited("\"bob\""));
    assertEquals(
        "{'user':'','method':'/etcdserverpb.Auth/AuthEnable','request':{},'revision':1,'result':'ok'}",
        audited("AuthEnable"));
    assertFalse(auditText().contains(SECRET) || auditText().contains("ashedPassword"));
  }

  @Test
  void theAuditLogHasRefusals() throws Exception {
    assertThrows(StatusRuntimeException.class, () -> token("mallory", SECRET));
    assertThrows(
        StatusRuntimeException.class,
        () -> KVGrpc.newBlockingStub(alice).put(put("/other/put").build()));
    watch(alice, "/other/watch").cancel("done", null);

    assertEquals(
        "{'user':'mallory','method':'/etcdserverpb.Auth/Authenticate','request':{'name':'mallory'},"
            + "'result':'denied','error':'etcdserver: authentication failed, invalid user ID or password'}",
        audited("mallory"));
    assertEquals(
        "{'user':'alice','method':'/etcdserverpb.KV/Put','key':'/other/put','value_size':6,"
            + "'result':'denied','error':'etcdserver: permission denied'}",
        audited("/other/put"));
    assertTrue(audited("/other/watch").matches("\\{'user':'alice',.*'result':'denied'.*"));
  }

  @Test
  void theAuditLogEscapesControlCharacters() throws Exception {
    int[] controls = {0x7f, 0x9b, 0x202e, 0xe0041};
    String odd = new String(controls, 0, controls.length);
    var _ = KVGrpc.newBlockingStub(alice).put(put("/alice/odd" + odd).build());
    assertThrows(StatusRuntimeException.class, () -> token("trudy" + odd, SECRET));

    assertTrue(audited("/alice/odd").contains("'key':'/alice/odd" + odd + "'"));
    assertTrue(audited("trudy").contains("'user':'trudy" + odd + "'"));
    assertEquals("", auditText().replaceAll("[ -~\n]", ""));
  }

  @Test
  void theAuditLogHasSnapshotsOfEveryTransport() throws Exception {
    SnapshotRequest request = SnapshotRequest.getDefaultInstance();
    long bytes = 0;
    for (var parts = MaintenanceGrpc.newBlockingStub(root).snapshot(request); parts.hasNext(); ) {
      bytes += parts.next().getSerializedSize();
    }
    assertEquals(
        "{'user':'root','method':'/etcdserverpb.Maintenance/Snapshot','request':{},"
            + "'response_size':%d,'result':'ok'}".formatted(bytes),
        audited("Maintenance/Snapshot"));

    String path = "/v3/maintenance/snapshot";
    assertEquals(200, post(port(), path, rootToken, "").statusCode());
    awaitSnapshots(2, "root", "ok");

    HttpClient http = HttpClient.newHttpClient();
    try {
      http.newWebSocketBuilder()
          .subprotocols("Bearer", rootToken)
          .buildAsync(URI.create("ws://127.0.0.1:" + port() + path), new WebSocket.Listener() {})
          .get()
          .sendText("{}", true)
          .get();
      awaitSnapshots(3, "root", "ok");
    } finally {
      http.shutdownNow();
    }

    assertThrows(
        StatusRuntimeException.class,
        MaintenanceGrpc.newBlockingStub(alice).snapshot(request)::next);
    awaitSnapshots(1, "alice", "denied");

    // The store must be larger than what the member can send to a client that does not read.
    ByteString value = ByteString.copyFrom(new byte[1 << 20]);
    for (int i = 0; i < 4; i++) {
      var _ = KVGrpc.newBlockingStub(root).put(put("/large").setValue(value).build());
    }
    ManagedChannel narrow =
        NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
            .usePlaintext()
            .flowControlWindow(16 << 10)
            .build();
    try {
      var _ = MaintenanceGrpc.newBlockingStub(with(narrow, rootToken)).snapshot(request).next();
    } finally {
      narrow.shutdownNow();
    }
    awaitSnapshots(1, "root", "unknown");
  }

  private static void awaitSnapshots(int count, String user, String result)
      throws InterruptedException {
    String pattern = ".*\"%s\".*Maintenance/Snapshot.*\"result\":\"%s\".*".formatted(user, result);
    await(() -> auditText().lines().filter(line -> line.matches(pattern)).count() == count);
  }

  @Test
  void aCallWithoutARequestGetsNoSnapshot() {
    var call =
        ClientCalls.blockingBidiStreamingCall(
            root, MaintenanceGrpc.getSnapshotMethod(), CallOptions.DEFAULT);
    call.halfClose();
    StatusException refused = assertThrows(StatusException.class, call::read);
    assertEquals("half-closed without a request", refused.getStatus().getDescription());
  }
}
