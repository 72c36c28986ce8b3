package dev.etcdj.server.member;

import dev.etcdj.core.agent.DrivenAgent;
import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.node.Wakeups;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.admission.memory.ProcessMemory;
import dev.etcdj.server.api.login.TokenOptions;
import dev.etcdj.server.authfile.AuthFileWatcher;
import dev.etcdj.server.backup.ContinuousBackup;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MarkerFile;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.convert.DirectoryExport;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Starts and stops one member. [MemberParts] builds the parts, and this class holds the order in
/// which they start and stop.
public final class RunningMember implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  /// The JVM's monotonic clock, in nanoseconds.
  public static final LongSupplier SYSTEM_CLOCK = System::nanoTime;

  /// How long open calls may run at shutdown. A write needs a few milliseconds, but a response to a
  /// client that does not read would never finish.
  private static final long DRAIN_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final MemberContext context;
  private final ServerConfig config;
  private final MemberLifecycle lifecycle;
  private final MemberParts parts;
  private final RaftLoop raft;
  private final StateMachine machine;

  // Set before `start` returns; null without `--auth-file`.
  private @Nullable AuthFileWatcher authFile;

  /// Opens a member's WAL and store.
  @FunctionalInterface
  public interface StorageOpener {
    /// @param logBytes how much of the entries that the store lacks is loaded at once
    /// @param cluster queries the members that are already running
    /// @throws StartException with one line for the operator
    MemberStorage open(
        ServerConfig config,
        BackendOptions backendOptions,
        long logBytes,
        MemberStorage.Joining cluster)
        throws StartException;
  }

  /// Starts a member. Returns once its threads run; clients are served when [#ready] says so. With
  /// auto-join, an empty member first waits until it may join or form a cluster.
  ///
  /// @param nanoClock monotonic
  /// @throws StartException with one line for the operator; nothing is left running then
  public static RunningMember start(
      ServerConfig config, LongSupplier nanoClock, StorageOpener storage) throws StartException {
    ProcessMemory memory;
    try {
      memory = ProcessMemory.ofThisProcess(config.limits().memoryBytes());
    } catch (IllegalArgumentException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
    return start(config, nanoClock, storage, new MemoryBudget(memory));
  }

  static RunningMember start(
      ServerConfig config, LongSupplier nanoClock, StorageOpener storage, MemoryBudget memory)
      throws StartException {
    TokenOptions tokens = StartCheck.require(config);
    ListenAddresses.requireFree(config);
    boolean refetches = MarkerFile.REFETCH.exists(DataDir.of(config.storage()));
    MemberLifecycle lifecycle = new MemberLifecycle();
    MemberContext context =
        new MemberContext(
            config, tokens, memory, nanoClock, lifecycle, new SlowWork(), new Wakeups());
    AutoJoinDecision autoJoin =
        config.cluster().autoJoin().enabled() ? new AutoJoinDecision(config) : null;
    JoinedCluster joined = new JoinedCluster();
    ClientSockets sockets = new ClientSockets(config);
    MemberParts parts;
    try {
      // An empty member may wait for others before it has a storage. One with data only loads it,
      // and its clients should meanwhile be refused, so that they try another member at once.
      if (!new RealFileStore().exists(DataDir.of(config.storage()).db())) {
        sockets.bind();
      }
      StorageOpener opener = joined.around(storage);
      if (autoJoin != null) {
        opener = autoJoin.await(opener);
      }
      Backup objects = config.backup().enabled() ? ContinuousBackup.open(config) : null;
      parts =
          new MemberParts(context, JoiningWithBackup.around(opener), sockets, objects, autoJoin);
    } catch (StartException | RuntimeException | Error e) {
      sockets.close();
      throw e;
    }
    RunningMember member = new RunningMember(context, parts);
    try {
      member.begin(sockets, joined, refetches);
      return member;
    } catch (StartException | RuntimeException | Error e) {
      // A failed start converts nothing: the data may be what was refused.
      var _ = lifecycle.markClosed();
      member.shutDown();
      throw e;
    }
  }

  private RunningMember(MemberContext context, MemberParts parts) {
    this.context = context;
    this.config = context.config();
    this.lifecycle = context.lifecycle();
    this.parts = parts;
    this.raft = parts.core.raft();
    this.machine = parts.core.machine();
  }

  private void begin(ClientSockets sockets, JoinedCluster joined, boolean refetched)
      throws StartException {
    parts.pipelineWiring.observers.start();
    Path users = config.auth().file();
    AuthFileWatcher watcher =
        users == null
            ? null
            : new AuthFileWatcher(
                users, machine, config.auth().bcryptCost(), new SecureRandom()::nextBytes);
    authFile = watcher;
    parts.pipelineWiring.usage.start();
    parts.corruption.start();
    sockets.bind();
    listenForPeersAndMetrics();
    parts.corruption.requireNoRollback();

    logStart();
    joined.connect(parts.transport);
    for (DrivenAgent driven : parts.core.agents()) {
      parts.threads.drive(driven.agent(), driven.wakeup());
    }
    parts.history.start(machine.timers());
    parts.version.start(config, machine.timers());
    AutoCompactionWiring.start(context, parts.core);
    parts.corruption.startAutoRefetch(refetched);

    // Clients wait until the cluster knows the member, and until each feature lets them in.
    CompletableFuture<Void> checked =
        parts.backup == null ? CompletableFuture.completedFuture(null) : parts.backup.start();
    Runnable serve =
        watcher == null
            ? this::serveClients
            : () -> watcher.start(this::serveClients, lifecycle::fail);
    CompletableFuture<Void> published = new CompletableFuture<>();
    parts.core.start(() -> published.complete(null));
    CompletableFuture<Void> mayServe =
        parts.autoJoin == null ? checked : CompletableFuture.allOf(checked, parts.autoJoin.start());
    lifecycle.failWith(mayServe.runAfterBoth(published, serve));
  }

  private void listenForPeersAndMetrics() throws StartException {
    try {
      List<ListenPoint> points =
          ListenPoint.of(config.peers().urls(), config.peers().sharedPorts());
      for (SocketAddress address :
          parts.peerServer.listen(points, parts.network.certificates.peers())) {
        Object where =
            address instanceof InetSocketAddress port
                ? port.getHostString() + ":" + port.getPort()
                : address;
        LOG.atInfo().addKeyValue("address", where).log("serving peer traffic");
      }
      parts.clients.listenForMetrics();
    } catch (IOException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  private void logStart() {
    LOG.atInfo()
        .addKeyValue("etcd-version", Version.ETCD)
        .addKeyValue("etcd-j-version", Version.OWN)
        .addKeyValue("name", config.identity().name())
        .addKeyValue("data-dir", config.storage().dataDir())
        .addKeyValue("member-id", MemberIds.hex(machine.membership().self()))
        .addKeyValue("cluster-id", MemberIds.hex(machine.membership().clusterId()))
        .addKeyValue("snapshot-count", config.storage().snapshotCount())
        .addKeyValue("snapshot-catchup-entries", config.storage().snapshotCatchupEntries())
        .addKeyValue("listen-peer-urls", Urls.texts(config.peers().urls()))
        .addKeyValue("listen-client-urls", Urls.texts(config.clients().urls()))
        .log("starting an etcd server");
    int configured = config.limits().maxRequestBytes();
    int effective = context.memory().sizeLimits().maxRequestBytes(configured);
    if (effective < configured) {
      LOG.atWarn()
          .addKeyValue("max-request-bytes", configured)
          .addKeyValue("effective-bytes", effective)
          .log(
              "the heap limits requests to less than --max-request-bytes; raise --memory-limit to allow more");
    }
  }

  /// Starts the client ports' servers on a new thread, because the caller is the apply loop.
  private void serveClients() {
    if (config.cluster().replica() && !machine.membership().isReplica()) {
      LOG.warn("--replica has no effect, because this member is a voter");
    }
    Thread.ofPlatform()
        .name("serve-clients")
        .uncaughtExceptionHandler((_, cause) -> lifecycle.fail(cause))
        .daemon()
        .start(
            () -> {
              try {
                parts.clients.serve();
                lifecycle.markReady();
              } catch (IOException e) {
                lifecycle.fail(e);
              }
            });
  }

  /// For tests that inspect a running member.
  MemberParts parts() {
    return parts;
  }

  /// Completed when clients are served; exceptionally when the member has failed or was closed
  /// before.
  public CompletableFuture<Void> ready() {
    return lifecycle.ready();
  }

  /// Completed with the cause, on the failing thread, when the member has a fatal error.
  public CompletableFuture<Throwable> failure() {
    return lifecycle.failure();
  }

  /// Completed when the member stops by itself. Its owner then closes it.
  public CompletableFuture<MemberEnd> ended() {
    return lifecycle.ended();
  }

  /// Where clients are served, with real ports; empty until then.
  public List<InetSocketAddress> clientAddresses() {
    return parts.clients.addresses();
  }

  /// Wakes all threads after the clock has jumped forward. Any thread.
  public void clockMoved() {
    context.wakeups().wakeAll();
  }

  /// Whether any expired lease is not revoked yet. Any thread.
  public boolean hasExpiredLeases() {
    return machine.lessor().hasExpired();
  }

  /// Whether this member leads, as far as it knows. Any thread.
  public boolean isLeader() {
    return raft.view().isLeader();
  }

  /// Whether this member has applied the addition of a member with these peer URLs. Any thread.
  public boolean knows(List<String> peerUrls) {
    return machine.membership().members().stream().anyMatch(one -> one.peerUrls().equals(peerUrls));
  }

  /// Proposes a learner that the caller starts as a replica once the members know it. Any thread.
  public void addReplica(List<String> peerUrls) {
    var _ = parts.services.changes.addReplica(peerUrls, _ -> {});
  }

  public Metrics metrics() {
    return parts.observability.metrics;
  }

  public long memberId() {
    return machine.membership().self();
  }

  public long clusterId() {
    return machine.membership().clusterId();
  }

  @Override
  public void close() {
    if (!lifecycle.markClosed()) {
      return;
    }
    shutDown();
    String downgradeTarget = machine.state().downgrade().target();
    if (downgradeTarget != null && !lifecycle.hasFailed()) {
      DirectoryExport.forDowngrade(config.storage(), downgradeTarget);
    }
  }

  private void shutDown() {
    LOG.atInfo()
        .addKeyValue("name", config.identity().name())
        .addKeyValue("data-dir", config.storage().dataDir())
        .log("closing etcd server");
    lifecycle.cancelReady();
    if (parts.autoJoin != null && !lifecycle.hasFailed()) {
      parts.autoJoin.leaveIfUnwanted();
    }
    if (authFile != null) {
      authFile.close();
    }
    parts.pipelineWiring.usage.close();
    parts.services.health.setServing(false);
    parts.core.health().stopping();
    if (!lifecycle.hasFailed()) {
      ShutdownTransfer.run(raft, machine.membership(), config.timing());
    }
    if (lifecycle.mayDrain()) {
      parts.clients.drain(DRAIN_NANOS);
    }
    if (parts.backup != null) {
      parts.backup.close();
    }
    parts.history.close(lifecycle.ended().getNow(null));
    parts.core.stop();
    parts.clients.close();
    LOG.info("stopping serving peer traffic");
    parts.peerServer.close();
    LOG.info("stopped serving peer traffic");
    parts.transport.close();
    parts.threads.close();
    parts.core.close();
    parts.pipelineWiring.observers.close();
    context.slowWork().close();
    parts.network.close();
    parts.observability.close();
    if (parts.autoJoin != null) {
      parts.autoJoin.close();
    }
    LOG.atInfo()
        .addKeyValue("name", config.identity().name())
        .addKeyValue("data-dir", config.storage().dataDir())
        .log("closed etcd server");
  }
}
