package dev.etcdj.conformance.incident;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.testkit.SmallDisk;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Guarantee: the doctor names slow and full disks, exhausted memory and connections, and the
/// clients behind them, and its commands work meanwhile.
/// Method: strace delays syncs; processes have a small heap and few file descriptors.
@EnabledIfSystemProperty(named = "slow", matches = ".*", disabledReason = "ask for it with -Dslow")
class ResourceIncidentTest extends IncidentFixture {
  @BeforeEach
  void observeLonger() {
    options = "--window 2s";
  }

  @Test
  @Ends(
      value = {Kind.SLOW_WAL, Kind.STALLED_WAL},
      history = false)
  void theDiskOfAnEtcdLeaderIsSlow() throws Exception {
    IncidentMember m1 = member("m1").asEtcd();
    IncidentMember m2 = member("m2").asEtcd();
    IncidentMember m3 = member("m3").asEtcd();
    startCluster(m1, m2, m3);
    makeLeader(m1, m2, m3);
    connectByEnvironment(m2);
    try (AutoCloseable _ = m1.delaySyncs(80)) {
      follow(Kind.SLOW_WAL, "move-leader");
      follow(Kind.SLOW_WAL, "on the machine of m1");
    }
    try (AutoCloseable _ = m1.delaySyncs(10_000)) {
      follow(Kind.STALLED_WAL, "of m1");
    }
  }

  @Test
  @Ends({Kind.LEADER_TRANSFER, Kind.STALLED_WAL})
  void theDiskOfTheLeaderStalls() throws Exception {
    IncidentMember m1 = member("m1").asProcess();
    IncidentMember m2 = member("m2");
    IncidentMember m3 = member("m3");
    startCluster(m1, m2, m3);
    makeLeader(m1, m2, m3);
    options = "--window 3s";
    awaitEnd(Kind.SLOW_WAL);
    // The cluster is idle, so the first fsync to stall is one that the doctor causes.
    try (AutoCloseable _ = m1.delaySyncs(20_000)) {
      options = "--window 10s";
      follow(Kind.LEADER_TRANSFER, "m1 gave up");
      options = "--window 2s";
      follow(Kind.STALLED_WAL, "of m1");
    }
  }

  @Test
  @Ends({
    Kind.SLOW_REQUESTS,
    Kind.DOMINANT_CLIENT,
    Kind.HOT_KEY,
    Kind.SLOW_STORE,
    Kind.SLOW_WAL,
    Kind.TIMEOUTS
  })
  void clientsLoadASlowDisk() throws Exception {
    IncidentMember member = member("m1").asProcess().start();
    try (AutoCloseable _ = repeat(120, 100, () -> member.tryPut("/hot", 1));
        AutoCloseable _ = member.delaySyncs(500)) {
      follow(Kind.SLOW_REQUESTS, " slow ");
      follow(Kind.DOMINANT_CLIENT, "127.0.0.1");
      follow(Kind.HOT_KEY, "/hot");
    }
    ManagedChannel impatient =
        NettyChannelBuilder.forAddress("127.0.0.1", member.spec.clientPort())
            .usePlaintext()
            .build();
    closedLater(impatient::shutdownNow);
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    try (AutoCloseable _ =
            repeat(
                1,
                30,
                () ->
                    KVGrpc.newFutureStub(impatient)
                        .withDeadlineAfter(200, TimeUnit.MILLISECONDS)
                        .put(put));
        AutoCloseable _ = member.delaySyncs(500)) {
      follow(Kind.TIMEOUTS, "time out on m1");
      follow(Kind.SLOW_WAL, "of m1");
    }
    repeat(1, 100, () -> member.tryPut("k", 1));
    try (AutoCloseable _ =
        member.delaySyncs(2_100, "-P" + member.spec.dataDir().resolve("member/snap/db"))) {
      follow(Kind.SLOW_STORE, "commits of its store");
    }
  }

  @Test
  @Ends({Kind.DISK_FULL, Kind.AUDIT_DROPPED})
  void disksAreFull() throws Exception {
    SmallDisk data = closedLater(SmallDisk.mount(folder.resolve("data"), 400));
    SmallDisk logs = closedLater(SmallDisk.mount(folder.resolve("logs"), 1));
    IncidentMember member = member("m1").set("data-dir", data.folder().resolve("m1"));
    member.set("audit-log-path", logs.folder().resolve("audit.log")).start();
    repeat(1, 50, () -> member.tryPut("k", 1_000));
    logs.fill();
    follow(Kind.AUDIT_DROPPED, "m1 drops");
    logs.free();
    awaitEnd(Kind.AUDIT_DROPPED);
    assertTrue(doctor().notes().toString().contains("audit lines"));
    data.fill();
    follow(Kind.DISK_FULL, "m1 has run out of space");
    data.free();
    member.put("k", 1);
  }

  @Test
  @Ends({Kind.INDEX_MEMORY, Kind.NOSPACE, Kind.REFUSED_REQUESTS})
  void memoryRunsOut() throws Exception {
    IncidentMember member = member("m1").asProcess().start();
    String tooManyFields = "{'compare':[" + "{},".repeat(400_000) + "{}]}";
    try (AutoCloseable _ = repeat(1, 500, () -> member.call("kv/txn", tooManyFields))) {
      follow(Kind.REFUSED_REQUESTS, "size_limit");
    }
    member.fill(i -> "/long/" + i + "x".repeat(100_000), 1);
    follow(Kind.INDEX_MEMORY, "delete keys");
    for (int digit = 10; digit < 100; digit++) { // one revision cannot hold all
      ctl("del --prefix /long/" + digit);
    }
    followToTheEnd(Kind.NOSPACE, Kind.INDEX_MEMORY);
    member.put("k", 1);
  }

  @Test
  @Ends(Kind.REFUSED_CONNECTIONS)
  void aClientOpensTooManyConnections() throws Exception {
    IncidentMember member = member("m1").asProcess("prlimit", "--nofile=400").start();
    Action burst =
        () -> {
          List<Socket> sockets = new ArrayList<>();
          try {
            do {
              sockets.add(member.sendWithoutReading("maintenance/status", "{}"));
            } while (sockets.getLast().getInputStream().read() >= 0);
          } catch (IOException refused) {
            // The burst has reached the limit.
          }
          for (Socket socket : sockets) {
            socket.close();
          }
        };
    try (AutoCloseable _ = repeat(1, 1_000, burst)) {
      follow(Kind.REFUSED_CONNECTIONS, "m1 refuses");
    }
  }

  @Test
  @Ends(Kind.FAILED_REQUESTS)
  void aClientRepeatsARequestThatFails() throws Exception {
    IncidentMember ours = member("m1");
    for (IncidentMember member : List.of(ours, member("m2").asEtcd())) {
      connectByEnvironment(member.start());
      try (AutoCloseable _ = repeat(1, 50, () -> member.call("auth/role/add", "{'name':'r'}"))) {
        follow(Kind.FAILED_REQUESTS, "RoleAdd ended with FailedPrecondition");
      }
      awaitEnd(Kind.FAILED_REQUESTS);
    }
    connectByEnvironment(ours);
  }

  @Test
  @Ends(Kind.GC_PAUSES)
  void theCollectorRunsAllTheTime() throws Exception {
    member("m1").start();
    try (AutoCloseable _ = repeat(1, 10, System::gc)) {
      follow(Kind.GC_PAUSES, "slows m1 down");
    }
  }

  @Test
  @Ends(Kind.STALLED_WATCHER)
  void aWatcherDoesNotRead() throws Exception {
    stallAWatcher(member("m1").start(), 400, Kind.STALLED_WATCHER);
  }

  @Test
  @Ends(Kind.SLOW_WATCHERS)
  void aWatcherOfEtcdDoesNotRead() throws Exception {
    stallAWatcher(member("m1").asEtcd().start(), 2_000, Kind.SLOW_WATCHERS);
  }

  private void stallAWatcher(IncidentMember member, int events, Kind kind) throws Exception {
    String request = "{'create_request':{'key':'%s'}}".formatted(IncidentMember.base64("k"));
    try (Socket _ = member.sendWithoutReading("watch", request)) {
      for (int i = 0; i < events; i++) {
        member.put("k", 30_000);
      }
      follow(kind, "m1");
    }
  }
}
