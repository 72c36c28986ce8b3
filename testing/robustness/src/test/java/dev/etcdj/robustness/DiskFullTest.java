package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.SmallDisk;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: on a full disk a member names the disk, answers what it can, refuses at once what
/// adds data, leaves the lead and its clients to others, and goes on by itself when there is room,
/// with all that it acknowledged.
///
/// Method: real processes on small file systems of their own, filled and freed under them.
@Slow
class DiskFullTest {
  private static final Duration START = Duration.ofSeconds(120);
  private static final Duration SOON = Duration.ofSeconds(20);
  private static final String REFUSED = "etcdserver: mvcc: database space exceeded";
  private static final String LINE = "requests that add data are refused";

  @TempDir Path folder;

  /// @return null when the put was acknowledged, else how it ended
  private static @Nullable Status put(ProcessCluster cluster, int member, String key, int bytes) {
    return put(cluster, member, key, new byte[bytes]);
  }

  private static @Nullable Status put(
      ProcessCluster cluster, int member, String key, byte[] value) {
    try {
      var _ =
          KVGrpc.newBlockingStub(cluster.channel(member))
              .withDeadlineAfter(20, TimeUnit.SECONDS)
              .withWaitForReady()
              .put(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8(key))
                      .setValue(ByteString.copyFrom(value))
                      .build());
      return null;
    } catch (StatusRuntimeException refused) {
      return refused.getStatus();
    }
  }

  private static boolean isRefusal(@Nullable Status outcome) {
    return outcome != null
        && outcome.getCode() == Status.Code.RESOURCE_EXHAUSTED
        && REFUSED.equals(outcome.getDescription());
  }

  /// As clients do, it asks again when the leader changes meanwhile.
  private static long count(ProcessCluster cluster, int member) throws InterruptedException {
    for (int tries = 0; ; tries++) {
      try {
        return countOnce(cluster, member);
      } catch (StatusRuntimeException failure) {
        if (failure.getStatus().getCode() != Status.Code.UNAVAILABLE || tries == 20) {
          throw failure;
        }
        Thread.sleep(100);
      }
    }
  }

  private static long countOnce(ProcessCluster cluster, int member) {
    return KVGrpc.newBlockingStub(cluster.channel(member))
        .withDeadlineAfter(20, TimeUnit.SECONDS)
        .withWaitForReady()
        .range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[1]))
                .setRangeEnd(ByteString.copyFrom(new byte[1]))
                .setCountOnly(true)
                .build())
        .getCount();
  }

  /// The member that leads, -1 when none says that it does.
  private static int leader(ProcessCluster cluster) {
    for (int i = 0; i < cluster.size(); i++) {
      StatusResponse status =
          MaintenanceGrpc.newBlockingStub(cluster.channel(i))
              .withDeadlineAfter(20, TimeUnit.SECONDS)
              .status(StatusRequest.getDefaultInstance());
      if (status.getLeader() == status.getHeader().getMemberId()) {
        return i;
      }
    }
    return -1;
  }

  private static void await(String what, Callable<Boolean> condition) throws Exception {
    long end = System.nanoTime() + SOON.toNanos();
    while (!condition.call()) {
      assertTrue(System.nanoTime() < end, () -> "not within " + SOON + ": " + what);
      Thread.sleep(20);
    }
  }

  /// The log names the full disk, in one line.
  private static void requireOneLine(ProcessCluster cluster, int member) throws Exception {
    long end = System.nanoTime() + START.toNanos();
    while (!cluster.member(member).logText().contains(LINE) && System.nanoTime() < end) {
      Thread.sleep(20);
    }
    String text = cluster.member(member).logText();
    assertTrue(text.contains(LINE), () -> "no line names the disk in\n" + text);
    assertEquals(text.indexOf(LINE), text.lastIndexOf(LINE), text);
  }

  /// Puts until one is refused for want of room.
  private static int putUntilRefused(ProcessCluster cluster, int bytes) throws Exception {
    int[] acknowledged = new int[1];
    await(
        "a put is refused",
        () -> {
          Status outcome = put(cluster, 0, "key-" + acknowledged[0], bytes);
          if (outcome == null) {
            acknowledged[0]++;
            return false;
          }
          assertTrue(isRefusal(outcome), outcome.toString());
          return true;
        });
    return acknowledged[0];
  }

  @Test
  void aMemberAloneRefusesReadsAndGoesOn() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(folder.resolve("m0"), 200);
        ProcessCluster cluster = new ProcessCluster(folder, 1)) {
      cluster.start();
      assertNull(put(cluster, 0, "before", 10));
      disk.fill();
      int acknowledged = 1 + putUntilRefused(cluster, 10);

      requireOneLine(cluster, 0);
      String health = cluster.member(0).get("/health");
      assertTrue(health.contains("\"health\":\"false\"") && health.contains("m0"), health);
      assertTrue(health.contains("bytes free") && health.contains("needed"), health);
      assertTrue(cluster.member(0).get("/readyz").contains("[-]disk_space failed"));
      assertEquals(acknowledged, count(cluster, 0));

      disk.free();
      await("the member takes writes again", () -> put(cluster, 0, "after", 10) == null);
      cluster.awaitHealthy();

      disk.fill();
      cluster.member(0).kill();
      cluster.member(0).start();
      assertEquals(1, cluster.member(0).awaitExit(START), "a start on a full disk");
      String[] lines = cluster.member(0).logText().strip().split("\n");
      assertTrue(lines[lines.length - 1].contains("is full: "), lines[lines.length - 1]);
      disk.free();
      cluster.member(0).start();
      cluster.awaitHealthy();
      cluster.reconnect();
      assertEquals(acknowledged + 1, count(cluster, 0));
    }
  }

  @Test
  void aLeaderHandsOverAndAFullClusterStaysReadable() throws Exception {
    try (SmallDisk disk0 = SmallDisk.mount(folder.resolve("m0"), 200);
        SmallDisk disk1 = SmallDisk.mount(folder.resolve("m1"), 200);
        SmallDisk disk2 = SmallDisk.mount(folder.resolve("m2"), 200);
        ProcessCluster cluster = new ProcessCluster(folder, 3)) {
      List<SmallDisk> disks = List.of(disk0, disk1, disk2);
      cluster.start();
      int full = cluster.leader();
      int other = (full + 1) % 3;
      CompletableFuture<Status> watchEnd = openWatch(cluster, full);
      disks.get(full).fill();
      int[] acknowledged = new int[1];
      await(
          "another member leads",
          () -> {
            // A put that meets the change of leaders may end unknown.
            if (put(cluster, other, "key-" + acknowledged[0], 10) == null) {
              acknowledged[0]++;
            }
            int leader = leader(cluster);
            return leader >= 0 && leader != full;
          });
      requireOneLine(cluster, full);
      assertFalse(cluster.member(full).healthy());
      // It may not have heard from the new leader yet.
      cluster.member(other).awaitHealthy(SOON);
      assertEquals(Status.Code.UNAVAILABLE, watchEnd.get(20, TimeUnit.SECONDS).getCode());
      requireOutOfTheWay(cluster, full);
      awaitGrpcHealth(cluster, full, ServingStatus.NOT_SERVING);

      disks.forEach(SmallDisk::fill);
      // A store finds its disk full only at a commit.
      await("the others are full", () -> isRefusal(put(cluster, other, "refused", 10)));
      for (int i = 0; i < cluster.size(); i++) {
        int member = i;
        await("each member refuses", () -> isRefusal(put(cluster, member, "refused", 10)));
        assertTrue(count(cluster, member) >= acknowledged[0]);
      }

      for (SmallDisk disk : disks) {
        disk.free();
      }
      await("it takes writes again", () -> put(cluster, full, "after", 10) == null);
      cluster.awaitHealthy();
      awaitGrpcHealth(cluster, full, ServingStatus.SERVING);
      cluster.compareMembers(cluster.revision(full));
    }
  }

  private static void awaitGrpcHealth(ProcessCluster cluster, int member, ServingStatus expected)
      throws Exception {
    var health =
        HealthGrpc.newBlockingStub(cluster.channel(member))
            .withDeadlineAfter(20, TimeUnit.SECONDS)
            .withWaitForReady();
    await(
        "gRPC health is " + expected,
        () -> health.check(HealthCheckRequest.getDefaultInstance()).getStatus() == expected);
  }

  /// @return how the stream ends
  private static CompletableFuture<Status> openWatch(ProcessCluster cluster, int member)
      throws Exception {
    CompletableFuture<WatchResponse> created = new CompletableFuture<>();
    CompletableFuture<Status> end = new CompletableFuture<>();
    var call =
        cluster
            .channel(member)
            .newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT.withWaitForReady());
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(WatchResponse response) {
            created.complete(response);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    call.request(2);
    var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("quiet"));
    call.sendMessage(WatchRequest.newBuilder().setCreateRequest(create).build());
    assertTrue(created.get(20, TimeUnit.SECONDS).getCreated());
    return end;
  }

  /// Clients and leadership avoid the member, and the operator still reaches it.
  private static void requireOutOfTheWay(ProcessCluster cluster, int full) throws Exception {
    String[] endpoints = new String[cluster.size()];
    Arrays.setAll(endpoints, i -> "127.0.0.1:" + cluster.clientPort(i));
    try (Client client = Client.open(endpoints)) {
      ByteString key = ByteString.copyFromUtf8("counted");
      for (int version = 1; version <= 15; version++) {
        client.blocking().kv().put(key, key);
      }
      assertEquals(15, client.blocking().kv().get(key).kvs().getFirst().version());
    }
    StatusResponse status =
        MaintenanceGrpc.newBlockingStub(cluster.channel(full))
            .status(StatusRequest.getDefaultInstance());
    assertTrue(status.getErrors(0).contains("its disk is full"), status.toString());
    assertTrue(cluster.member(full).get("/metrics").contains("\netcdj_server_shedding_clients 1"));
    assertEquals("ok", cluster.member(full).get("/livez").strip());
    await("GOAWAY", () -> cluster.channel(full).getState(false) == ConnectivityState.IDLE);

    var toFull = MoveLeaderRequest.newBuilder().setTargetID(status.getHeader().getMemberId());
    var leader = MaintenanceGrpc.newBlockingStub(cluster.channel(cluster.leader()));
    var refusal =
        assertThrows(StatusRuntimeException.class, () -> leader.moveLeader(toFull.build()));
    assertEquals("etcdserver: bad leader transferee", refusal.getStatus().getDescription());
  }

  @Test
  void theDiskFillsAtTheEndOfASegment() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(folder.resolve("m0"), 300);
        ProcessCluster cluster = new ProcessCluster(folder, 1)) {
      cluster.start();
      for (int i = 0; i < 63; i++) {
        assertNull(put(cluster, 0, "before", 1_000_000));
      }
      disk.fill();
      int acknowledged = 1 + putUntilRefused(cluster, 1_000_000);
      disk.free();
      await("it takes writes again", () -> put(cluster, 0, "after", 10) == null);
      cluster.member(0).kill();
      cluster.member(0).start();
      cluster.awaitHealthy();
      cluster.reconnect();
      assertEquals(acknowledged + 1, count(cluster, 0));
    }
  }

  /// The disk has space for one segment and the snapshot's file, but not for the store as well.
  /// A second segment never fits, so its allocation does not race with the install.
  ///
  /// The snapshot count exceeds the entries of the bootstrap. Otherwise the last member to start
  /// could get a snapshot then, and the leader would keep its log for 30 s (LIM-31).
  @Test
  void aFollowerWaitsInTheInstallOfASnapshot() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(folder.resolve("m0"), 94);
        ProcessCluster cluster =
            new ProcessCluster(folder, 3, "--snapshot-count=20", "--snapshot-catchup-entries=1")) {
      cluster.start();
      assertEquals(143, cluster.member(0).terminate());
      await("the others take writes", () -> put(cluster, 1, "key", 10) == null);
      // For up to two election timeouts the leader could still begin a snapshot, of fewer keys.
      Thread.sleep(2_000);
      Random random = new Random(1);
      byte[] incompressible = new byte[1_000_000];
      for (int i = 0; i < 20; i++) {
        random.nextBytes(incompressible);
        assertNull(put(cluster, 1, "key-" + i, incompressible));
      }
      // The client port does not serve until the member has caught up.
      String probes = "http://127.0.0.1:" + FreePorts.next();
      cluster.member(0).spec().set("--listen-metrics-urls=" + probes);
      cluster.member(0).start();
      requireOneLine(cluster, 0);
      String log = cluster.member(0).logText();
      assertTrue(log.contains("applying snapshot") && !log.contains("applied snapshot"), log);
      try (InputStream live = URI.create(probes + "/livez").toURL().openStream()) {
        assertEquals("ok\n", new String(live.readAllBytes(), StandardCharsets.UTF_8));
      }
      disk.remount("size=300m");
      cluster.awaitHealthy();
      cluster.reconnect();
      cluster.compareMembers(cluster.revision(1));
    }
  }

  /// The log lies on a disk of its own here, with room for one segment and not for a second.
  @Test
  void theLogIsFullBeforeTheStore() throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(folder, 1)) {
      cluster.start();
      assertEquals(143, cluster.member(0).terminate());
      Path wal = folder.resolve("m0/member/wal");
      Path kept = Files.move(wal, folder.resolve("wal"));
      try (SmallDisk disk = SmallDisk.mount(wal, 70)) {
        try (Stream<Path> segments = Files.list(kept)) {
          for (Path segment : segments.toList()) {
            Files.copy(segment, wal.resolve(segment.getFileName()));
          }
        }
        cluster.member(0).start();
        cluster.awaitHealthy();
        cluster.reconnect();
        int acknowledged = putUntilRefused(cluster, 1_000_000);
        assertTrue(acknowledged > 40, "three quarters of a segment are used, not " + acknowledged);
        String health = cluster.member(0).get("/health");
        assertTrue(health.contains("the WAL has no room: the disk of " + wal), health);
        assertEquals(acknowledged, count(cluster, 0));

        disk.remount("size=300m");
        await("it takes writes again", () -> put(cluster, 0, "after", 1_000_000) == null);
        requireOneLine(cluster, 0);
        cluster.member(0).kill();
        cluster.member(0).start();
        cluster.awaitHealthy();
        cluster.reconnect();
        assertEquals(acknowledged + 1, count(cluster, 0));
        cluster.member(0).kill();
      }
    }
  }
}
