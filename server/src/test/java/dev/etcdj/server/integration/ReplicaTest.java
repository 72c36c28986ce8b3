package dev.etcdj.server.integration;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.etcdj.server.integration.DiskCluster.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.AuthEnableRequest;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberRemoveRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.server.cluster.corruption.ReplicaDiffersException;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.QuorumRecovery;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.wal.io.RealFileStore;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a replica serves as a follower does, and nothing about it stops the voters.
///
/// Method: embedded members. Member 0 is the only voter, so the replicas outnumber it.
@NullUnmarked
@Timeout(120)
class ReplicaTest {
  @TempDir Path folder;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private EtcdCluster cluster;

  private void start(int replicas, Consumer<ServerConfig.Builder> settings) throws Exception {
    cluster = EtcdServer.builder().dataDir(folder).settings(settings).startCluster(1, replicas);
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    if (cluster != null) {
      cluster.close();
    }
  }

  private ManagedChannel channel(int member) {
    String address = URI.create(cluster.endpoints().get(member)).getAuthority();
    channels.add(Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build());
    return channels.getLast();
  }

  private String page(int member, String path) {
    try (InputStream in = URI.create(cluster.endpoints().get(member) + path).toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private double lagSeconds(int member) {
    String name = "etcdj_server_replica_lag_seconds ";
    return page(member, "/metrics")
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .findFirst()
        .orElseThrow();
  }

  private static BlockingClientCall<WatchRequest, WatchResponse> watch(ManagedChannel channel)
      throws Exception {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    var watch =
        WatchGrpc.newBlockingV2Stub(channel)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .watch();
    var create = WatchCreateRequest.newBuilder().setKey(copyFromUtf8("k"));
    watch.write(WatchRequest.newBuilder().setCreateRequest(create).build());
    assertTrue(watch.read().getCreated());
    return watch;
  }

  @Test
  void itServesEveryKindOfCallAndIsStillALearner() throws Exception {
    start(1, all -> all.auth(auth -> auth.bcryptCost(4)));
    ManagedChannel replica = channel(1);
    var watch = watch(replica);
    put(replica, "k");
    assertEquals(2, watch.read().getEvents(0).getKv().getModRevision());
    put(channel(0), "k");
    var get = RangeRequest.newBuilder().setKey(copyFromUtf8("k")).build();
    assertEquals(2, KVGrpc.newBlockingStub(replica).range(get).getKvs(0).getVersion());

    var grant = LeaseGrantRequest.newBuilder().setTTL(60).build();
    long lease = LeaseGrpc.newBlockingStub(replica).leaseGrant(grant).getID();
    var keepAlive = LeaseGrpc.newBlockingV2Stub(replica).leaseKeepAlive();
    keepAlive.write(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    assertEquals(60, keepAlive.read().getTTL());

    var status =
        MaintenanceGrpc.newBlockingStub(replica).status(StatusRequest.getDefaultInstance());
    assertTrue(status.getIsLearner());
    assertEquals("ok\n", page(1, "/readyz"));
    assertTrue(page(1, "/metrics").contains("\netcdj_server_is_replica 1\n"));

    var auth = AuthGrpc.newBlockingStub(replica);
    auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("p").build());
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    var login = AuthenticateRequest.newBuilder().setName("root").setPassword("p").build();
    assertTrue(auth.authenticate(login).getToken().matches("[A-Za-z]{16}\\.\\d+"));
  }

  @Test
  void withoutItsVotersItEndsWatchesAndReportsItsLag() throws Exception {
    start(1, all -> all.timing(timing -> timing.heartbeatMillis(20).electionMillis(200)));
    var watch = watch(channel(1));
    cluster.stop(0);
    StatusException ended =
        assertThrows(
            StatusException.class,
            () -> {
              while (watch.read() != null) {
                // A progress notification comes first.
              }
            });
    assertEquals("UNAVAILABLE: etcdserver: no leader", ended.getMessage());
    TestMember.await(() -> lagSeconds(1) > 0.5);
    assertTrue(page(1, "/metrics").contains("\netcd_server_has_leader 0\n"));
  }

  @Test
  void fiveReplicasLeaveThePlaceOfALearnerFreeAlsoWhenOneIsDown() throws Exception {
    start(5, _ -> {});
    cluster.stop(5);
    cluster.restart(0);
    var members = ClusterGrpc.newBlockingStub(channel(0));
    var add = MemberAddRequest.newBuilder().setIsLearner(true).addPeerURLs("unix://absent:1");
    // The restarted voter first has to ask the others what they are.
    TestMember.await(
        () -> {
          try {
            return members.memberAdd(add.build()).getMembersCount() == 7;
          } catch (StatusRuntimeException notYet) {
            return false;
          }
        });
    var second = add.setPeerURLs(0, "unix://absent:2").build();
    assertEquals(
        "FAILED_PRECONDITION: etcdserver: too many learner members in cluster",
        assertThrows(StatusRuntimeException.class, () -> members.memberAdd(second)).getMessage());
  }

  @Test
  void itAlsoJoinsInMemoryAndWithoutSockets() throws Exception {
    cluster = EtcdServer.builder().withoutSockets().startCluster(3, 2);
    assertEquals(cluster.member(0).clusterId(), cluster.member(4).clusterId());
  }

  @Test
  void itFormsNoClusterOfItsOwn() {
    var builder = EtcdServer.builder().settings(all -> all.cluster(own -> own.replica(true)));
    String refusal = assertThrows(StartException.class, builder::start).getMessage();
    assertTrue(refusal.startsWith("a replica cannot form a cluster"), refusal);
  }

  @Test
  void itsOwnQuotaRaisesNoAlarm() throws Exception {
    AtomicInteger member = new AtomicInteger();
    start(1, all -> all.limits(to -> to.quotaBackendBytes(member.getAndIncrement() == 1 ? 1 : 0)));
    put(channel(0), "a");
    put(channel(1), "b");
    assertEquals(List.of(), CorruptionTest.alarms(channel(1)));
  }

  @Test
  void oneThatIsAheadOfItsOnlyVoterStopsInPlaceOfIt() throws Exception {
    start(1, _ -> {});
    Path data = folder.resolve("m0/member");
    cluster.stop(0);
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.toList()) {
        Files.copy(file, folder.resolve("copy").resolve(data.relativize(file)));
      }
    }
    cluster.restart(0);
    ManagedChannel replica = channel(1);
    for (int i = 0; i < 50; i++) {
      put(replica, "lost");
    }
    // Members exchange their watermarks when they start.
    cluster.stop(0);
    cluster.restart(0);
    cluster.stop(0);
    Files.move(data, folder.resolve("newer"));
    Files.move(folder.resolve("copy"), data);
    cluster.restart(0);

    var why = assertInstanceOf(ReplicaDiffersException.class, cluster.member(1).failure().get());
    assertFalse(why.isConfirmed(), "it has the only copy of the lost writes");
    put(channel(0), "a");
    assertEquals(List.of(), CorruptionTest.alarms(channel(0)));
  }

  /// The stranger is the former replica, in whose history the voter was removed.
  @Test
  void aStrangerAtTheUrlOfANewLearnerRemovesNoVoter() throws Exception {
    start(1, _ -> {});
    long former = cluster.member(1).memberId();
    cluster.stop(1);
    var members = ClusterGrpc.newBlockingStub(channel(0));
    String url =
        members.memberList(MemberListRequest.getDefaultInstance()).getMembersList().stream()
            .filter(member -> member.getID() == former)
            .findAny()
            .orElseThrow()
            .getPeerURLs(0);
    members.memberRemove(MemberRemoveRequest.newBuilder().setID(former).build());
    QuorumRecovery.request(new RealFileStore(), new DataDir(folder.resolve("m1")), 0);
    cluster.restart(1);

    // A member's ID depends on the second of its addition.
    var add = MemberAddRequest.newBuilder().setIsLearner(true).addPeerURLs(url).build();
    TestMember.await(
        () -> {
          try {
            return members.memberAdd(add).hasMember();
          } catch (StatusRuntimeException sameId) {
            return false;
          }
        });
    assertThrows(
        TimeoutException.class, () -> cluster.member(0).failure().get(2, TimeUnit.SECONDS));
    put(channel(0), "a");
  }

  @Test
  void oneThatDiffersStopsAndRaisesNoAlarm() throws Exception {
    start(
        1,
        all ->
            all.features(gates -> gates.set(Map.of(Feature.COMPACT_HASH_CHECK, true)))
                .corruption(checks -> checks.compactionHashesPeriodNanos(200_000_000)));
    ManagedChannel voter = channel(0);
    put(channel(1), "a");
    put(channel(1), "b");
    cluster.stop(1);
    CorruptionTest.spoil(folder.resolve("m1/member/snap"));
    cluster.restart(1);
    KVGrpc.newBlockingStub(voter).compact(CompactionRequest.newBuilder().setRevision(3).build());
    var why = assertInstanceOf(ReplicaDiffersException.class, cluster.member(1).failure().get());
    assertFalse(why.isConfirmed(), "the only voter may be the damaged one");
    put(voter, "c");
    assertEquals(List.of(), CorruptionTest.alarms(voter));
  }
}
