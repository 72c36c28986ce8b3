package dev.etcdj.server.integration;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.TestServers;
import dev.etcdj.server.membership.MemberRemovedException;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.io.MemoryFileStore;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.LoggerFactory;

/// An [EtcdServer] on loopback ports whose log and store are in memory. Once it serves, its clock
/// stands still unless the test moves it.
public final class TestMember implements AutoCloseable {
  static {
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
  }

  /// Applied entries between two raft snapshots.
  static final int SNAPSHOT_COUNT = 200;

  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final EtcdServer server;
  private final AtomicLong nanos;
  private final ManagedChannel channel;

  private TestMember(EtcdServer server, AtomicLong nanos) {
    this.server = server;
    this.nanos = nanos;
    this.channel =
        NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
            .usePlaintext()
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
  }

  /// A member that is its own cluster.
  public static TestMember alone() throws Exception {
    return cluster(1).getFirst();
  }

  /// The members of one cluster; they share their clock.
  public static List<TestMember> cluster(int size) throws Exception {
    SequencedMap<String, List<URI>> peers = new LinkedHashMap<>();
    for (int i = 1; i <= size; i++) {
      peers.put("m" + i, List.of(URI.create("http://127.0.0.1:" + FreePorts.next())));
    }
    AtomicLong nanos = new AtomicLong(TimeUnit.SECONDS.toNanos(1));
    List<EtcdServer> servers = new ArrayList<>();
    for (String name : peers.keySet()) {
      servers.add(
          TestServers.start(
              config(name, peers, ClusterConfig.State.NEW),
              nanos::get,
              (config, backend, logBytes, _) ->
                  inMemory(config, backend, logBytes, InitialCluster.of(config))));
    }
    await(
        () -> {
          nanos.addAndGet(STEP_NANOS);
          return servers.stream().allMatch(server -> server.ready().isDone());
        });
    List<TestMember> members =
        servers.stream().map(server -> new TestMember(server, nanos)).toList();
    for (TestMember member : members) {
      // Nothing more goes into the log by itself then.
      await(() -> !member.version().contains("not_decided"));
    }
    return members;
  }

  /// Starts a member that the cluster of this one was told of. Others must move the clock until it
  /// serves.
  ///
  /// @param name one that no other member has
  /// @param members as the answer to the addition lists them
  public TestMember join(String name, List<Member> members) throws Exception {
    SequencedMap<String, List<URI>> peers = new LinkedHashMap<>();
    for (Member member : members) {
      peers.put(
          member.getName().isEmpty() ? name : member.getName(),
          member.getPeerURLsList().stream().map(URI::create).toList());
    }
    EtcdServer joined =
        TestServers.start(
            config(name, peers, ClusterConfig.State.EXISTING),
            nanos::get,
            (config, backend, logBytes, cluster) ->
                inMemory(config, backend, logBytes, cluster.join(config)));
    joined.ready().get(20, TimeUnit.SECONDS);
    return new TestMember(joined, nanos);
  }

  private static ServerConfig config(
      String name, SequencedMap<String, List<URI>> peers, ClusterConfig.State state)
      throws ConfigException {
    List<URI> own = peers.get(name);
    URI any = URI.create("http://127.0.0.1:0");
    return ServerConfig.builder()
        .identity(
            identity ->
                identity.name(name).advertiseClientUrls(List.of(any)).advertisePeerUrls(own))
        .cluster(cluster -> cluster.initialMembers(peers).state(state))
        .storage(storage -> storage.dataDir(Path.of("/in-memory")).snapshotCount(SNAPSHOT_COUNT))
        .clients(clients -> clients.urls(List.of(any)))
        .peers(listen -> listen.urls(own))
        .limits(limits -> limits.quotaBackendBytes(-1))
        .build();
  }

  private static MemberStorage inMemory(
      ServerConfig config, BackendOptions backendOptions, long logBytes, InitialCluster cluster)
      throws StartException {
    MemoryBackend backend = new MemoryBackend(backendOptions);
    return MemberStorage.open(
        config,
        cluster,
        new MemoryFileStore(),
        new WalConfig(1 << 20, false),
        logBytes,
        backend,
        new SnapshotInstall(
            backend, new SnapshotFiles(DataDir.of(config.storage()).snap()), () -> {}));
  }

  public EtcdServer server() {
    return server;
  }

  public ManagedChannel channel() {
    return channel;
  }

  /// What a metric of this name and labels stands at; 0 while it is not there.
  public double metric(String nameAndLabels) {
    return get("/metrics")
        .lines()
        .filter(line -> line.startsWith(nameAndLabels + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(nameAndLabels.length() + 1)))
        .findFirst()
        .orElse(0);
  }

  private String version() {
    return get("/version");
  }

  private String get(String path) {
    URI url =
        URI.create("http://127.0.0.1:" + server.clientAddresses().getFirst().getPort() + path);
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofString()).body();
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Moves the clock. Threads see it within their next wake-up, at most a second later.
  public void advance(long byNanos) {
    nanos.addAndGet(byNanos);
  }

  /// Looks until `condition` holds.
  public static void await(BooleanSupplier condition) throws InterruptedException {
    for (int i = 0; !condition.getAsBoolean(); i++) {
      if (i == 4_000) {
        throw new AssertionError("did not happen within 20 s");
      }
      Thread.sleep(5);
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
    server.close();
    Throwable failure = server.failure().getNow(null);
    if (failure != null && !(failure instanceof MemberRemovedException)) {
      throw new AssertionError("the member has failed", failure);
    }
  }
}
