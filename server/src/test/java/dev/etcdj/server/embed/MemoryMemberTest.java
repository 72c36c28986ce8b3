package dev.etcdj.server.embed;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.sun.management.UnixOperatingSystemMXBean;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemoryDisk;
import dev.etcdj.server.durable.StartException;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees of members that are started without settings: they serve when they are started, leave
/// nothing behind, and follow a clock that a test moves.
class MemoryMemberTest {
  private static final int MEMBERS = 100;

  /// Least time from a start to a member that serves.
  private long fastestNanos = Long.MAX_VALUE;

  /// What a process has that members might forget to give back.
  private record Holdings(Set<String> threads, long files, long directBytes, Set<String> folders) {
    static Holdings now() throws IOException {
      var system = (UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
      String ours = "etcd-j-" + ProcessHandle.current().pid() + "-";
      try (Stream<Path> temporary = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
        return new Holdings(
            Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                // Netty's own: it comes and goes with what it has to do.
                .filter(name -> !name.startsWith("globalEventExecutor"))
                // So do the threads that gRPC shares among this test's clients, and the JDK's own.
                .filter(name -> !name.matches("grpc-.*|ForkJoinPool.*|process reaper"))
                .collect(Collectors.toSet()),
            system.getOpenFileDescriptorCount(),
            PlatformDependent.usedDirectMemory(),
            temporary
                .map(file -> file.getFileName().toString())
                .filter(name -> name.startsWith(ours))
                .collect(Collectors.toSet()));
      }
    }
  }

  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void aHundredMembersLeaveNothingBehind() throws Exception {
    // gRPC closes its event loops, and their files, after a second without any channel.
    ManagedChannel idle = channel("http://127.0.0.1:1");
    try {
      openAndClose(3);
      Holdings before = Holdings.now();
      int port = openAndClose(MEMBERS);
      // An event loop reports its end just before its thread exits.
      for (Thread thread : Thread.getAllStackTraces().keySet()) {
        if (thread.getName().matches("(rpc|peer)-.*")
            && !before.threads.contains(thread.getName())) {
          thread.join(5_000);
        }
      }
      // What earlier tests have left in this JVM may go meanwhile.
      Holdings after = Holdings.now();
      assertTrue(
          before.threads.containsAll(after.threads)
              && after.files <= before.files
              && after.directBytes <= before.directBytes,
          () -> before + " became " + after);
      assertEquals(Set.of(), after.folders);
      assertThrows(ConnectException.class, () -> new Socket("127.0.0.1", port).close());
    } finally {
      idle.shutdownNow();
    }
    // The others had to wait for the machine.
    assertTrue(fastestNanos < TimeUnit.MILLISECONDS.toNanos(100), fastestNanos + " ns");
  }

  private int openAndClose(int members) throws Exception {
    int port = 0;
    for (int i = 0; i < members; i++) {
      long began = System.nanoTime();
      try (EtcdServer server = EtcdServer.builder().start()) {
        fastestNanos = Math.min(fastestNanos, System.nanoTime() - began);
        port = server.clientAddresses().getFirst().getPort();
        assertEquals(2, put(server.endpoint(), "k", 0));
      }
    }
    return port;
  }

  /// RAFT-112: there is nobody whose heartbeats it would have to wait for.
  @Test
  void aLoneMemberLeadsBeforeItsFirstTick() throws Exception {
    AtomicLong nanos = new AtomicLong();
    try (MemoryDisk disk = MemoryDisk.create()) {
      ServerConfig config =
          ServerConfig.builder()
              .identity(identity -> identity.advertiseClientUrls(List.of()))
              .clients(listen -> listen.url("http://127.0.0.1:0"))
              .peers(listen -> listen.url("http://127.0.0.1:0"))
              .storage(storage -> storage.dataDir(disk.folder()))
              .timing(timing -> timing.heartbeatMillis(5_000).electionMillis(50_000))
              .build();
      try (EtcdServer server = TestServers.start(config, nanos::get, disk::open)) {
        while (!server.isLeader() && nanos.get() < config.timing().heartbeatNanos()) {
          nanos.addAndGet(1_000_000);
          Thread.sleep(2);
        }
        assertTrue(server.isLeader());
      }
    }
  }

  @Test
  void leasesExpireWhenTheClockIsMoved() throws Exception {
    MovableClock clock = new MovableClock();
    try (EtcdServer server = EtcdServer.builder().clock(clock).start()) {
      ManagedChannel channel = channel(server.endpoint());
      long lease =
          LeaseGrpc.newBlockingStub(channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3_600).build())
              .getID();
      channel.shutdownNow();
      put(server.endpoint(), "leased", lease);
      clock.advance(Duration.ofMinutes(50));
      assertEquals(1, count(server.endpoint(), "leased"));
      clock.advance(Duration.ofMinutes(10));
      assertEquals(0, count(server.endpoint(), "leased"));
    }
  }

  @Test
  void aFolderKeepsTheDataAndNothingElseIsLeft(@TempDir Path folder) throws Exception {
    int port;
    try (EtcdServer server = EtcdServer.builder().dataDir(folder).start()) {
      port = server.clientAddresses().getFirst().getPort();
      put(server.endpoint(), "kept", 0);
    }
    try (EtcdServer server = EtcdServer.builder().dataDir(folder).clientPort(port).start()) {
      assertEquals("http://127.0.0.1:" + port, server.endpoint());
      assertEquals(1, count(server.endpoint(), "kept"));
      StartException refused =
          assertThrows(StartException.class, () -> EtcdServer.builder().clientPort(port).start());
      assertEquals(
          "cannot listen on 127.0.0.1:%d: Address already in use".formatted(port),
          refused.getMessage());
    }
  }

  /// A program need not know what LMDB wants of the JVM until it wants a store on disk.
  @Test
  @EnabledIfSystemProperty(named = "slow", matches = ".*")
  void inMemoryAJvmNeedsNoFlagsAndOnDiskItSaysWhich(@TempDir Path folder) throws Exception {
    String options =
        "--add-opens=java.base/java.nio=ALL-UNNAMED --add-opens=java.base/sun.nio.ch=ALL-UNNAMED";
    assertEquals(
        "serves\n%s: a store on disk needs a JVM started with %s\n"
            .formatted(folder.resolve("member/snap"), options),
        runPlainProgram(folder));
    assertEquals("serves\nserves on disk\n", runPlainProgram(folder, options.split(" ")));
  }

  private static String runPlainProgram(Path folder, String... options) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            PlainProgram.class.getName(),
            folder.toString()));
    Process plain =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    String said = new String(plain.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, plain.waitFor());
    return said;
  }

  /// Starts a member in memory, then one in the folder that it is given.
  static final class PlainProgram {
    private PlainProgram() {}

    public static void main(String[] arguments) throws StartException {
      try (EtcdServer server = EtcdServer.builder().start()) {
        System.out.println(server.endpoint().isEmpty() ? "" : "serves");
      }
      try (EtcdServer server = EtcdServer.builder().dataDir(Path.of(arguments[0])).start()) {
        System.out.println(server.endpoint().isEmpty() ? "" : "serves on disk");
      } catch (StartException refused) {
        System.out.println(refused.getMessage());
      }
    }
  }

  @Test
  void settingsChangeWhatWasNotChosen() throws Exception {
    try (EtcdServer server =
        EtcdServer.builder()
            .settings(config -> config.limits(limits -> limits.maxRequestBytes(100)))
            .start()) {
      StatusRuntimeException refused =
          assertThrows(
              StatusRuntimeException.class, () -> put(server.endpoint(), "k".repeat(200), 0));
      assertEquals("INVALID_ARGUMENT: etcdserver: request is too large", refused.getMessage());
    }
  }

  @Test
  void aDataDirectoryInTheSettingsKeepsTheData(@TempDir Path folder) throws Exception {
    EtcdServerBuilder builder =
        EtcdServer.builder().settings(all -> all.storage(storage -> storage.dataDir(folder)));
    try (EtcdServer server = builder.start()) {
      put(server.endpoint(), "order", 0);
    }
    try (EtcdServer server = builder.start()) {
      assertEquals(1, count(server.endpoint(), "order"));
    }
  }

  @Test
  void eachMemberHasAFolderInTheDataDirectoryOfTheSettings(@TempDir Path folder) throws Exception {
    EtcdServer.builder()
        .settings(all -> all.storage(storage -> storage.dataDir(folder)))
        .startCluster(2)
        .close();
    assertTrue(Files.exists(folder.resolve("m0/member/snap/db")));
    assertTrue(Files.exists(folder.resolve("m1/member/snap/db")));
  }

  @Test
  void aWalDirectoryNeedsADataDirectory(@TempDir Path folder) {
    EtcdServerBuilder builder =
        EtcdServer.builder().settings(all -> all.storage(storage -> storage.walDir(folder)));
    assertEquals(
        "a member without a dataDir keeps its WAL in memory: set dataDir too, or no walDir",
        assertThrows(StartException.class, builder::start).getMessage());
  }

  @Test
  void theMembersOfAClusterCanBeStoppedAndStartedAgain() throws Exception {
    try (EtcdCluster cluster = EtcdServer.builder().startCluster(3)) {
      assertEquals(cluster.endpoints(), advertised(cluster.endpoints().getFirst()));
      int first = cluster.leader();
      String endpoint = cluster.endpoints().get(first);
      put(endpoint, "before", 0);
      cluster.stop(first);
      assertThrows(StatusRuntimeException.class, () -> count(endpoint, "before"));
      int second = cluster.leader();
      assertNotEquals(first, second);
      put(cluster.endpoints().get(second), "meanwhile", 0);
      cluster.restart(first);
      assertEquals(endpoint, cluster.member(first).endpoint());
      assertEquals(1, count(endpoint, "before"));
      assertEquals(1, count(endpoint, "meanwhile"));
    }
  }

  /// The client URLs that the members are known by, sorted as the members were started.
  private static List<String> advertised(String endpoint) {
    ManagedChannel channel = channel(endpoint);
    try {
      return ClusterGrpc.newBlockingStub(channel)
          .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
          .getMembersList()
          .stream()
          .sorted(Comparator.comparing(Member::getName))
          .map(member -> member.getClientURLs(0))
          .toList();
    } finally {
      channel.shutdownNow();
    }
  }

  /// The revision of the put.
  private static long put(String endpoint, String key, long lease) {
    ManagedChannel channel = channel(endpoint);
    try {
      return KVGrpc.newBlockingStub(channel)
          .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setLease(lease).build())
          .getHeader()
          .getRevision();
    } finally {
      channel.shutdownNow();
    }
  }

  private static long count(String endpoint, String key) {
    ManagedChannel channel = channel(endpoint);
    try {
      return KVGrpc.newBlockingStub(channel)
          .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
          .getCount();
    } finally {
      channel.shutdownNow();
    }
  }

  private static ManagedChannel channel(String endpoint) {
    return NettyChannelBuilder.forTarget(URI.create(endpoint).getAuthority())
        .usePlaintext()
        .build();
  }
}
