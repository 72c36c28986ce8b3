package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.authpb.UserAddOptions;
import dev.etcdj.proto.etcdserverpb.AuthEnableRequest;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseLeasesRequest;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.server.autojoin.JoinMessages;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.FoundingRestore;
import dev.etcdj.server.backup.archive.LogHeader;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.member.RestartRequiredException;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.TestAuthority;
import dev.etcdj.wal.io.RealFileStore;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: members with auto-join form a cluster, replace a lost volume and follow the wanted
/// size, with nothing but their peer certificates, and keep every acknowledged write.
///
/// Method: three embedded members with mutual TLS and data directories. `-Dslow` runs all cases.
@Timeout(120)
class AutoJoinTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  private final SequencedMap<String, List<URI>> peers = new LinkedHashMap<>();
  private final Map<String, EtcdServer> members = new ConcurrentHashMap<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private Consumer<ServerConfig.Builder> settings = _ -> {};
  private @TempDir Path folder;
  private int lostVolumes;

  @BeforeEach
  void prepare() throws Exception {
    TestAuthority authority = new TestAuthority("ca");
    authority.write(folder.resolve("ca.pem"));
    authority.issue("root", "127.0.0.1").write(folder.resolve("c.pem"), folder.resolve("c.key"));
    for (String name : List.of("m0", "m1", "m2")) {
      peers.put(name, List.of(URI.create("https://127.0.0.1:" + FreePorts.next())));
    }
    setSize(3);
  }

  @AfterEach
  void stopAll() throws Exception {
    setSize(0);
    threads.shutdownNow();
    threads.close();
    members.values().forEach(EtcdServer::close);
  }

  @Test
  void formsAClusterAndReplacesALostVolumeWhileAuthIsEnabled() throws Exception {
    // No election may time out on a busy machine, because the calls are not retried.
    settings = all -> all.timing(c -> c.electionMillis(10_000));
    start("m0", "m1", "m2");
    enableAuth();
    long revision = put("m0");
    long former = member("m0").memberId();

    loseVolume("m0");
    start("m0");

    assertNotEquals(former, member("m0").memberId());
    assertEquals(member("m1").clusterId(), member("m0").clusterId());
    assertEquals(revision, get("m0").getKvs(0).getModRevision());
    assertEquals(List.of("m0", "m1", "m2"), voters("m0"));
    assertEquals(400, askToJoin("m1", true));
    assertThrows(IOException.class, () -> askToJoin("m1", false));
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void keepsARestartedMemberAndShrinksToOneAndGrowsWithOldVolumes() throws Exception {
    start("m0", "m1", "m2");
    long id = member("m2").memberId();
    member("m2").close();
    start("m2");
    assertEquals(id, member("m2").memberId());

    // This volume does not record that its member is removed.
    member("m2").close();
    // Until m0 has noticed, it may remove m1 first, and then has no quorum.
    awaitDisconnected("m0", id);
    setSize(1);
    member("m1").close();
    long revision = put("m0");
    assertEquals(List.of("m0"), voters("m0"));

    setSize(3);
    Future<?> old = threads.submit(() -> restartOnRequest("m2", EtcdServer.start(config("m2"))));
    start("m1");
    old.get();
    assertEquals(List.of("m0", "m1", "m2"), voters("m2"));
    assertEquals(revision, get("m2").getKvs(0).getModRevision());
    try (Stream<Path> files = Files.list(folder.resolve("m2"))) {
      assertEquals(List.of("member"), files.map(file -> file.getFileName().toString()).toList());
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aLostQuorumWaitsForTheOperator() throws Exception {
    start("m0", "m1", "m2");
    var grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build();
    var _ = call("m2", c -> LeaseGrpc.newBlockingStub(c).leaseGrant(grant));
    long revision = put("m2");
    loseVolume("m0");
    loseVolume("m1");
    List<Future<EtcdServer>> empty = List.of(begin("m0"), begin("m1"));
    Thread.sleep(7_000);
    assertFalse(empty.stream().anyMatch(Future::isDone) || member("m2").failure().isDone());

    requestRecovery("m2");
    restartOnRequest("m2", member("m2"));
    for (Future<EtcdServer> each : empty) {
      each.get();
    }
    assertEquals(List.of("m0", "m1", "m2"), voters("m2"));
    assertEquals(revision, get("m0").getKvs(0).getModRevision());
    assertTrue(RecoveryRevision.isLater(put("m1"), revision));
    var list = LeaseLeasesRequest.getDefaultInstance();
    var leases = call("m0", c -> LeaseGrpc.newBlockingStub(c).leaseLeases(list)).getLeasesList();
    assertNotEquals(grant.getID(), leases.getFirst().getID());
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void restoresTheBackupWhenAllVolumesAreLostAndWaitsWhileItIsUnreachable() throws Exception {
    Path backup = Files.createDirectory(folder.resolve("backup"));
    settings = all -> all.backup(c -> c.url(backup.toUri().toString()));
    start("m0", "m1", "m2");
    long revision = put("m0");
    long lostCluster = member("m0").clusterId();
    try (Backup reader = Backup.open(config("m0").backup())) {
      while (reader.newest().filter(point -> point.revision() == revision).isEmpty()) {
        Thread.sleep(100);
      }
    }
    for (String name : peers.keySet()) {
      loseVolume(name);
    }

    Path unmounted = Files.move(backup, folder.resolve("unmounted"));
    List<Future<EtcdServer>> empty = peers.keySet().stream().map(this::begin).toList();
    Thread.sleep(3_000);
    assertFalse(Files.exists(folder.resolve("m0/member")));
    Files.move(unmounted, backup);
    for (Future<EtcdServer> each : empty) {
      assertNotEquals(lostCluster, each.get().clusterId());
    }

    RangeRequest history = RangeRequest.newBuilder().setKey(KEY).setRevision(revision).build();
    for (String name : peers.keySet()) {
      assertEquals(revision, get(name).getKvs(0).getModRevision());
      assertTrue(RecoveryRevision.isLater(get(name).getHeader().getRevision(), revision));
      StatusRuntimeException compacted =
          assertThrows(
              StatusRuntimeException.class,
              () -> call(name, c -> KVGrpc.newBlockingStub(c).range(history)));
      assertEquals(Status.Code.OUT_OF_RANGE, compacted.getStatus().getCode());
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void theBumpedRevisionIsAboveLogObjectsThatNoSnapshotLeadsTo() throws Exception {
    Path backup = Files.createDirectory(folder.resolve("backup"));
    settings = all -> all.backup(c -> c.url(backup.toUri().toString()));
    setSize(1);
    start("m0");
    long revision = put("m0");
    long seen = 8_000_000_000_000_000L; // ahead of the clock
    try (Backup objects = Backup.open(config("m0").backup())) {
      while (objects.newest().filter(point -> point.revision() == revision).isEmpty()) {
        Thread.sleep(100);
      }
      loseVolume("m0");
      // A restored cluster was lost before it had uploaded a snapshot.
      appendHeader(objects, objects.logSequences(0).getLast() + 1, seen);
    }
    start("m0");
    assertEquals(revision, get("m0").getKvs(0).getModRevision());
    assertEquals(seen + RecoveryRevision.BUMP, get("m0").getHeader().getRevision());
  }

  @Test
  void aBackupWithWritesButNoSnapshotIsNotTakenForAnEmptyOne() throws Exception {
    Path backup = Files.createDirectory(folder.resolve("backup"));
    settings = all -> all.backup(c -> c.url(backup.toUri().toString()));
    ServerConfig config = config("m0");
    try (Backup objects = Backup.open(config.backup())) {
      appendHeader(objects, 1, 1);
      FoundingRestore.run(config);
      assertFalse(Files.exists(folder.resolve("m0/member")));
      appendHeader(objects, 2, 2);
    }
    IOException refusal = assertThrows(IOException.class, () -> FoundingRestore.run(config));
    assertTrue(String.valueOf(refusal.getMessage()).contains("no snapshot"), refusal::toString);
  }

  private static void appendHeader(Backup backup, long sequence, long revision) throws IOException {
    BackupPoint end = new BackupPoint(2, 9, revision, 0);
    LogHeader header = new LogHeader(sequence, 2, 1, 10, 10, end, 0, LogHeader.Fingerprint.NONE);
    assertTrue(backup.append(header, List.of()));
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aFounderOfAnotherClusterStopsServingWhenItReachesTheMajority() throws Exception {
    int port = FreePorts.next();
    start("m0", "m1", "m2");
    long majority = member("m1").clusterId();
    member("m1").close();
    member("m2").close();
    loseVolume("m0");
    setSize(1);
    start("m0");
    setSize(3);
    start("m1", "m2");

    assertInstanceOf(RestartRequiredException.class, member("m0").failure().get());
    member("m0").close();
    URI probes = URI.create("http://127.0.0.1:" + port);
    settings = all -> all.http(c -> c.metricsUrls(List.of(probes)));
    members.put("m0", EtcdServer.start(config("m0")));

    // It keeps its data and its quorum, but a Service must not send clients to it.
    while (!probe(probes.resolve("/health")).body().contains("client ports do not serve")) {
      Thread.sleep(100);
    }
    Thread.sleep(2_000);
    assertEquals(List.of(), member("m0").clientAddresses());
    assertEquals(503, status(probes.resolve("/readyz")));
    assertEquals(200, status(probes.resolve("/livez")));
    assertTrue(put("m1") > 0);

    new AutoJoinFiles(new RealFileStore(), folder.resolve("m0"))
        .request(OperatorRequest.SET_ASIDE, false);
    assertEquals(majority, restartOnRequest("m0", member("m0")).clusterId());
    assertTrue(Files.exists(folder.resolve("m0/set-aside-1/snap/db")));
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aRequestToRecoverThatWasMadeToAStoppedMemberIsDiscarded() throws Exception {
    start("m0", "m1", "m2");
    members.values().forEach(EtcdServer::close);
    requestRecovery("m2");

    Future<EtcdServer> first = begin("m2");
    Thread.sleep(8_000);
    assertFalse(first.isDone() || member("m2").failure().isDone());
    start("m0", "m1");
    first.get();
    assertEquals(List.of("m0", "m1", "m2"), voters("m2"));
  }

  @Test
  void aMemberThatCannotWriteItsDirectoryFailsBeforeItAsksToJoin() throws Exception {
    Files.createSymbolicLink(folder.resolve("m1"), folder.resolve("absent/volume"));
    assertThrows(StartException.class, () -> EtcdServer.start(config("m1")));
  }

  /// The status of a GET request.
  private static int status(URI url) throws Exception {
    return probe(url).statusCode();
  }

  private static HttpResponse<String> probe(URI url) throws Exception {
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return client.send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofString());
    }
  }

  /// The status of a request to join with an empty body.
  private int askToJoin(String name, boolean withCertificate) throws Exception {
    URI url = Objects.requireNonNull(peers.get(name)).getFirst().resolve(JoinMessages.JOIN_PATH);
    HttpRequest request = HttpRequest.newBuilder(url).POST(BodyPublishers.noBody()).build();
    return sendWithTls(request, withCertificate).statusCode();
  }

  private void awaitDisconnected(String name, long peer) throws Exception {
    int port = member(name).clientAddresses().getFirst().getPort();
    URI url = URI.create("https://127.0.0.1:" + port + "/metrics");
    HttpRequest request = HttpRequest.newBuilder(url).build();
    String series = "etcd_network_active_peers{Local=\"%x\",Remote=\"%x\"} 0";
    String disconnected = series.formatted(member(name).memberId(), peer);
    while (!sendWithTls(request, true).body().contains(disconnected)) {
      Thread.sleep(100);
    }
  }

  private HttpResponse<String> sendWithTls(HttpRequest request, boolean withCertificate)
      throws Exception {
    SslContextBuilder tls =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.JDK)
            .trustManager(folder.resolve("ca.pem").toFile());
    if (withCertificate) {
      tls.keyManager(folder.resolve("c.pem").toFile(), folder.resolve("c.key").toFile());
    }
    try (HttpClient client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .sslContext(((JdkSslContext) tls.build()).context())
            .build()) {
      return client.send(request, BodyHandlers.ofString());
    }
  }

  private ServerConfig config(String name) throws Exception {
    URI any = URI.create("https://127.0.0.1:0");
    Consumer<TlsConfig.Builder> mutual =
        tls ->
            tls.certificate(folder.resolve("c.pem"), folder.resolve("c.key"))
                .trustedCa(folder.resolve("ca.pem"))
                .clientCertAuth(true);
    String sizeUrl = folder.resolve("size").toUri().toString();
    ServerConfig.Builder builder =
        ServerConfig.builder()
            .identity(
                c ->
                    c.name(name)
                        .advertiseClientUrls(List.of(any))
                        .advertisePeerUrls(peers.get(name)))
            .cluster(c -> c.initialMembers(peers).autoJoin(j -> j.enabled(true).sizeUrl(sizeUrl)))
            .storage(c -> c.dataDir(folder.resolve(name)).walSegmentBytes(1 << 20))
            .clients(c -> c.urls(List.of(any)).tls(mutual))
            .peers(c -> c.urls(peers.get(name)).tls(mutual));
    settings.accept(builder);
    return builder.build();
  }

  private void setSize(int size) throws Exception {
    Path next = Files.writeString(folder.resolve("size.next"), size + "\n");
    Files.move(next, folder.resolve("size"), StandardCopyOption.ATOMIC_MOVE);
  }

  private EtcdServer member(String name) {
    return Objects.requireNonNull(members.get(name));
  }

  private Future<EtcdServer> begin(String name) {
    return threads.submit(() -> serve(name, config(name)));
  }

  private EtcdServer serve(String name, ServerConfig config) throws Exception {
    EtcdServer server = EtcdServer.start(config);
    members.put(name, server);
    server.ready().get();
    return server;
  }

  private void start(String... names) throws Exception {
    for (Future<EtcdServer> each : Stream.of(names).map(this::begin).toList()) {
      each.get();
    }
  }

  private EtcdServer restartOnRequest(String name, EtcdServer server) throws Exception {
    members.put(name, server);
    assertInstanceOf(RestartRequiredException.class, server.failure().get());
    server.close();
    return serve(name, config(name));
  }

  private void requestRecovery(String name) throws StartException {
    new AutoJoinFiles(new RealFileStore(), folder.resolve(name))
        .request(OperatorRequest.RECOVER_QUORUM, false);
  }

  private void loseVolume(String name) throws Exception {
    member(name).close();
    Files.move(folder.resolve(name), folder.resolve("lost" + lostVolumes++));
  }

  private <T> T call(String name, Function<ManagedChannel, T> rpc) throws Exception {
    var credentials =
        TlsChannelCredentials.newBuilder()
            .trustManager(folder.resolve("ca.pem").toFile())
            .keyManager(folder.resolve("c.pem").toFile(), folder.resolve("c.key").toFile())
            .build();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(member(name).clientAddresses().getFirst(), credentials)
            .build();
    try {
      return rpc.apply(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  private long put(String name) throws Exception {
    PutRequest put = PutRequest.newBuilder().setKey(KEY).build();
    return call(name, c -> KVGrpc.newBlockingStub(c).put(put)).getHeader().getRevision();
  }

  private RangeResponse get(String name) throws Exception {
    RangeRequest range = RangeRequest.newBuilder().setKey(KEY).build();
    return call(name, c -> KVGrpc.newBlockingStub(c).range(range));
  }

  /// The sorted names, with a mark on each learner.
  private List<String> voters(String name) throws Exception {
    MemberListRequest list = MemberListRequest.newBuilder().setLinearizable(true).build();
    return call(name, c -> ClusterGrpc.newBlockingStub(c).memberList(list))
        .getMembersList()
        .stream()
        .map(member -> member.getName() + (member.getIsLearner() ? " (learner)" : ""))
        .sorted()
        .toList();
  }

  private void enableAuth() throws Exception {
    call(
        "m0",
        channel -> {
          var auth = AuthGrpc.newBlockingStub(channel);
          var noPassword = UserAddOptions.newBuilder().setNoPassword(true);
          var _ =
              auth.userAdd(
                  AuthUserAddRequest.newBuilder().setName("root").setOptions(noPassword).build());
          var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
          var _ =
              auth.userGrantRole(
                  AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
          return auth.authEnable(AuthEnableRequest.getDefaultInstance());
        });
  }
}
