package dev.etcdj.server.member;

import dev.etcdj.mvcc.backend.BackendListener;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.mvcc.backend.CommitTimes;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.api.grpc.GrpcServices;
import dev.etcdj.server.api.login.Credentials;
import dev.etcdj.server.api.login.TokenOptions;
import dev.etcdj.server.api.service.BigReads;
import dev.etcdj.server.api.service.Pipeline;
import dev.etcdj.server.api.service.ServiceContext;
import dev.etcdj.server.api.service.StatusReporter;
import dev.etcdj.server.api.service.TokenAuthenticator;
import dev.etcdj.server.cluster.compactor.AutoCompactor;
import dev.etcdj.server.cluster.corruption.MemberCorruptException;
import dev.etcdj.server.cluster.memory.MemoryBudget;
import dev.etcdj.server.cluster.memory.MemoryShare;
import dev.etcdj.server.cluster.memory.ProcessMemory;
import dev.etcdj.server.cluster.peer.Dialer;
import dev.etcdj.server.cluster.peer.HttpPeerTransport;
import dev.etcdj.server.cluster.peer.PeerCalls;
import dev.etcdj.server.cluster.peer.PeerClient;
import dev.etcdj.server.cluster.peer.PeerIdentity;
import dev.etcdj.server.cluster.peer.PeerServer;
import dev.etcdj.server.cluster.peer.PeerTimeouts;
import dev.etcdj.server.cluster.raftnode.RaftTraceLog;
import dev.etcdj.server.cluster.version.Version;
import dev.etcdj.server.cluster.version.VersionMonitor;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RefetchMark;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotSource;
import dev.etcdj.server.member.metrics.Metrics;
import dev.etcdj.server.member.replica.Limits;
import dev.etcdj.server.member.replica.Replica;
import dev.etcdj.server.member.replica.Wakeups;
import dev.etcdj.server.member.tracing.RequestTracing;
import dev.etcdj.server.membership.MemberIds;
import dev.etcdj.server.membership.MemberRemovedException;
import dev.etcdj.server.statemachine.agent.AgentThreads;
import dev.etcdj.server.statemachine.state.ClusterMembership;
import dev.etcdj.server.statemachine.wire.ResponseHeaders;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One member: a [Replica] with threads, ports and metrics. No logic of its own.
public final class RunningMember implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);
  /// How long calls may go on when the member ends. Those that wait for a majority need a few
  /// milliseconds; those to a client that does not read would take for ever.
  private static final long DRAIN_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long LEAVE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ServerConfig config;
  private final LongSupplier nanoClock;
  private final CompletableFuture<Void> ready = new CompletableFuture<>();
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final AtomicBoolean failing = new AtomicBoolean();

  private final EventLoops peerLoops;
  private final Certificates certificates;
  private final SnapshotFiles snapshots;
  private final Metrics metrics;
  private final MemberMetrics memberMetrics;
  // Null when it is off, and nothing of it is loaded then.
  private final @Nullable RequestTracing tracing;
  private final HttpPeerTransport transport;
  private final Replica replica;
  private final Wakeups wakeups = new Wakeups();
  private final VersionMonitor versionMonitor;
  private final SlowWork slowWork = new SlowWork();
  private final StatusReporter status;
  private final GrpcServices services;
  private final PeerServer peerServer;
  private final AgentThreads threads;
  private final ClientListener clients;

  /// What a member takes from outside.
  ///
  /// @param nanoClock monotonic
  public record Seams(LongSupplier nanoClock, StorageOpener storage) {
    /// The JVM's clock, and the disk at [ServerConfig#storage].
    public static final Seams REAL = new Seams(System::nanoTime, MemberStorage::open);
  }

  /// Opens what a member has stored.
  @FunctionalInterface
  public interface StorageOpener {
    /// @param logBytes data that the log may take in memory
    /// @param cluster asks the members that may be running already
    /// @throws StartException with one line for the operator
    MemberStorage open(
        ServerConfig config,
        BackendOptions backendOptions,
        long logBytes,
        MemberStorage.Joining cluster)
        throws StartException;
  }

  /// Starts a member. Returns once its threads run; clients are served when [#ready] says so.
  ///
  /// @throws StartException with one line for the operator; nothing is left running then
  public static RunningMember start(ServerConfig config, Seams seams) throws StartException {
    ProcessMemory memory;
    try {
      memory = ProcessMemory.ofThisProcess(config.limits().memoryBytes());
    } catch (IllegalArgumentException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
    return start(config, seams, new MemoryBudget(memory));
  }

  static RunningMember start(ServerConfig config, Seams seams, MemoryBudget memory)
      throws StartException {
    TokenOptions tokens;
    try {
      tokens = TokenOptions.of(config.auth());
    } catch (IllegalArgumentException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
    ListenAddresses.requireFree(config);
    boolean refetches = RefetchMark.exists(config.storage().dataDir());
    RunningMember member = new RunningMember(config, tokens, memory, seams);
    try {
      member.begin(refetches);
      return member;
    } catch (StartException e) {
      member.close();
      throw e;
    }
  }

  private RunningMember(ServerConfig config, TokenOptions tokens, MemoryBudget memory, Seams seams)
      throws StartException {
    this.config = config;
    this.nanoClock = seams.nanoClock();
    this.certificates = Certificates.load(config, InstantSource.system());
    this.peerLoops = new EventLoops("peer", 1, config.peers().isLocal());
    this.snapshots = new SnapshotFiles(DataDir.of(config.storage()).snap());
    Dialer dialer =
        new Dialer(
            peerLoops,
            certificates.peers(),
            PeerTimeouts.of(config.timing()),
            config.features().has(Feature.SET_MEMBER_LOCAL_ADDR)
                ? config.identity().outwardAddress()
                : null);
    BackendOptions backendOptions =
        BackendOptions.of(nanoClock, wakeups.backend())
            .withCadence(config.storage().backendBatchLimit(), config.storage().backendBatchNanos())
            .withBatchBytes(memory.bytes(MemoryShare.MEMTABLE))
            .withListener(new StoreListener());
    MemberStorage storage =
        openStorage(seams.storage(), backendOptions, memory.bytes(MemoryShare.RAFT_LOG), dialer);
    long self = storage.log().metadata().nodeId();
    long clusterId = storage.log().metadata().clusterId();

    this.metrics =
        new Metrics(
            new Metrics.About(
                self,
                Version.ETCD,
                Version.OWN,
                this::clusterMinor,
                config.features().states(),
                config.http().extensiveMetrics()),
            nanoClock);
    this.tracing =
        config.tracing().enabled() ? new RequestTracing(config.tracing(), nanoClock) : null;
    this.memberMetrics = new MemberMetrics(metrics, InstantSource.system());
    this.transport =
        new HttpPeerTransport(
            new PeerIdentity(
                self, clusterId, Version.ETCD, Urls.texts(config.identity().peerUrls())),
            new PeerLink(this),
            metrics.network(),
            dialer,
            nanoClock,
            InstantSource.system());
    this.replica = replica(storage, memory, wakeups);
    this.versionMonitor =
        new VersionMonitor(
            replica.membership(),
            replica.raft(),
            replica.proposer(),
            transport.client(),
            replica.state().downgrade(),
            Version.ETCD);
    Credentials credentials =
        Credentials.of(
            tokens,
            config.auth().bcryptCost(),
            replica.state().auth(),
            replica.timers(),
            new Credentials.Seams(
                nanoClock,
                InstantSource.system(),
                new SecureRandom()::nextBytes,
                slowWork.passwords()));
    ServiceContext context = serviceContext(memory);
    this.status = new StatusReporter(context);
    Pipeline pipeline =
        new Pipeline(
            context, status, credentials, new TokenAuthenticator(context, credentials.tokens()));
    this.services = new GrpcServices(pipeline, metrics.grpc()::sentAlong);
    DescriptorShares shares = DescriptorShares.ofProcess();
    this.peerServer =
        new PeerServer(
            peerLoops,
            new ConnectionLimit("peer", shares.peers(), metrics.connections("peer")),
            transport,
            replica.membership(),
            new MemberVersions(this));
    PeerRoutes.serve(peerServer, replica, pipeline, DataDir.of(config.storage()).snap());
    memberMetrics.bind(replica, memory);
    certificates.bind(metrics);
    this.clients =
        new ClientListener(
            config,
            certificates.clients(),
            pipeline,
            services,
            status,
            new MemberVersions(this),
            metrics,
            tracing == null ? List.of(metrics.grpc()) : List.of(metrics.grpc(), tracing),
            new ConnectionLimit("client", shares.clients(), metrics.connections("client")),
            peerLoops);
    clients.whenLost(this::fail);
    peerLoops.whenLost(this::fail);
    this.threads = new AgentThreads(this::fail);
  }

  private MemberStorage openStorage(
      StorageOpener opener, BackendOptions backendOptions, long logBytes, Dialer dialer)
      throws StartException {
    try {
      DataDir.of(config.storage()).requireRestoreFinished();
      return opener.open(
          config, backendOptions, logBytes, new RemoteCluster(new PeerClient(dialer)));
    } catch (StartException | RuntimeException e) {
      peerLoops.close();
      throw e;
    }
  }

  /// Reads everything that is stored, and with it what the opening of the files has not seen.
  private Replica replica(MemberStorage storage, MemoryBudget memory, Wakeups wakeups)
      throws StartException {
    Random random = new Random(new SecureRandom().nextLong());
    try {
      return new Replica(
          config,
          Limits.within(memory),
          storage,
          wakeups,
          new Replica.Seams(
              nanoClock,
              System.currentTimeMillis(),
              random::nextInt,
              new RaftTraceLog(),
              transport,
              PeerCalls.by(transport.client())),
          new ReplicaEvents(this, metrics, memberMetrics, config.timing(), tracing, nanoClock));
    } catch (StorageException damaged) {
      storage.log().wal().close();
      storage.backend().close();
      transport.close();
      peerLoops.close();
      throw new StartException(damaged.getMessage() + MemberLog.remedy(damaged), damaged);
    }
  }

  private ServiceContext serviceContext(MemoryBudget memory) {
    ClusterMembership membership = replica.membership();
    return new ServiceContext(
        new ServiceContext.Limits(
            Version.ETCD,
            config.limits().maxTxnOps(),
            config.limits().maxRequestBytes(),
            config.limits().quotaBackendBytes(),
            config.timing().electionNanos()),
        new ServiceContext.State(
            replica.state(),
            membership,
            replica.applier(),
            replica.space(),
            Defragmentations.of(config, replica, metrics, this::setServing, nanoClock)),
        new ServiceContext.Consensus(
            replica.raft(),
            replica.proposer(),
            replica.reads(),
            replica.ids(),
            Reconfiguration.of(config, replica, transport, memberMetrics, nanoClock)),
        replica.renewals(),
        replica.watches(),
        replica.timers(),
        new ResponseHeaders(
            membership.clusterId(), membership.self(), replica.applier()::headerTerm),
        new BigReads(
            new BigReads.Limits(10_000, memory.maxResponseBytes()),
            replica.admission().largeReads(),
            slowWork.bigReads()),
        replica.admission(),
        this::openSnapshot,
        new WatchClock(metrics.storage(), nanoClock));
  }

  private void setServing(boolean serving) {
    services.setServing(serving && !closed.get());
  }

  /// Major and minor of the cluster version, empty until it is decided.
  private String clusterMinor() {
    String version = replica == null ? null : replica.membership().clusterVersion();
    return version == null ? "" : version.substring(0, version.lastIndexOf('.'));
  }

  private void begin(boolean refetched) throws StartException {
    StoreChecks.begin(config, replica, transport.client());
    try {
      List<ListenPoint> points =
          ListenPoint.of(config.peers().urls(), config.peers().sharedPorts());
      for (SocketAddress address : peerServer.listen(points, certificates.peers())) {
        Object where =
            address instanceof InetSocketAddress port
                ? port.getHostString() + ":" + port.getPort()
                : address;
        LOG.atInfo().addKeyValue("address", where).log("serving peer traffic");
      }
      clients.listenForMetrics();
    } catch (IOException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
    StoreChecks.requireNoRollback(replica);
    LOG.atInfo()
        .addKeyValue("etcd-version", Version.ETCD)
        .addKeyValue("etcd-j-version", Version.OWN)
        .addKeyValue("name", config.identity().name())
        .addKeyValue("data-dir", config.storage().dataDir())
        .addKeyValue("member-id", MemberIds.hex(replica.membership().self()))
        .addKeyValue("cluster-id", MemberIds.hex(replica.membership().clusterId()))
        .addKeyValue("snapshot-count", config.storage().snapshotCount())
        .addKeyValue("snapshot-catchup-entries", config.storage().snapshotCatchupEntries())
        .addKeyValue("listen-peer-urls", Urls.texts(config.peers().urls()))
        .addKeyValue("listen-client-urls", Urls.texts(config.clients().urls()))
        .log("starting an etcd server");
    for (Replica.Driven driven : replica.agents()) {
      threads.drive(driven.agent(), driven.wakeup());
    }
    versionMonitor.start(replica.timers(), config.timing().downgradeCheckNanos());
    new AutoCompactor(
            nanoClock,
            replica.state()::revision,
            () -> replica.raft().view().isLeader(),
            AutoCompactor.Compaction.by(replica.proposer()))
        .start(config.compaction().auto(), replica.timers());
    if (config.corruption().autoRefetch()) {
      StoreChecks.autoRefetch(replica, transport::activeSince, refetched, this::fail);
    }
    replica.start(this::serveClients);
  }

  /// Opening a port takes a while and the caller is the apply loop.
  private void serveClients() {
    Thread.ofPlatform()
        .name("serve-clients")
        .daemon()
        .start(
            () -> {
              try {
                clients.listen();
                services.setServing(true);
                ready.complete(null);
              } catch (IOException e) {
                fail(e);
              }
            });
  }

  /// The applied state, to be sent to a follower or saved: taken between two entries.
  CompletableFuture<SnapshotSource> openSnapshot() {
    long began = nanoClock.getAsLong();
    return replica
        .snapshots()
        .takeToSend(
            DataDir.of(config.storage()).snap(),
            task -> Thread.ofPlatform().daemon().name("snapshot-out").start(task))
        .whenComplete((_, _) -> memberMetrics.snapshotTaken(nanoClock.getAsLong() - began));
  }

  Replica replica() {
    return replica;
  }

  /// Keeps what a leader sends.
  void receiveSnapshot(long index, InputStream contents) throws IOException {
    long began = nanoClock.getAsLong();
    long fsyncNanos = snapshots.receive(index, contents, nanoClock);
    memberMetrics.snapshotReceived(nanoClock.getAsLong() - began, fsyncNanos);
  }

  /// What [MemberVersions] asks.
  StatusReporter status() {
    return status;
  }

  /// The member leads and has applied the first entry of its term.
  void termBegan() {
    versionMonitor.termBegan();
  }

  /// The member is none any more. It stays for a moment, so that its clients get their answers
  /// (CLUS-90).
  void removed() {
    var _ = replica.timers().after(LEAVE_NANOS, () -> fail(new MemberRemovedException()));
  }

  /// The member can no longer keep its promises: it says so and stops.
  void fail(Throwable cause) {
    if (failing.compareAndSet(false, true)) {
      FailureLog.write(cause);
      // Only now: who waits for it ends the process, and the line would be lost.
      failure.complete(cause);
      ready.completeExceptionally(cause);
    }
  }

  /// Completed when clients are served; exceptionally when the member has failed or was closed
  /// before.
  public CompletableFuture<Void> ready() {
    return ready.copy();
  }

  /// Completed, on the failing thread, when the member can no longer keep its promises and has
  /// stopped serving.
  public CompletableFuture<Throwable> failure() {
    return failure.copy();
  }

  /// Where clients are served, with real ports; empty until then.
  public List<InetSocketAddress> clientAddresses() {
    return clients.addresses();
  }

  /// Has all threads look at the clock, which has moved by more than they slept. Any thread.
  public void clockMoved() {
    wakeups.all();
  }

  /// Whether leases are still there whose time is over. Any thread.
  public boolean hasExpiredLeases() {
    return replica.lessor().hasExpired();
  }

  /// Whether this member leads, as far as it knows. Any thread.
  public boolean isLeader() {
    return replica.raft().view().isLeader();
  }

  public long memberId() {
    return replica.membership().self();
  }

  public long clusterId() {
    return replica.membership().clusterId();
  }

  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    LOG.atInfo()
        .addKeyValue("name", config.identity().name())
        .addKeyValue("data-dir", config.storage().dataDir())
        .log("closing etcd server");
    ready.completeExceptionally(new IllegalStateException("the member was closed"));
    services.setServing(false);
    if (!failure.isDone()) {
      handOver();
    }
    if (!failure.isDone()
        || failure.join() instanceof MemberRemovedException
        || failure.join() instanceof MemberCorruptException) {
      clients.drain(DRAIN_NANOS);
    }
    replica.stop();
    clients.close();
    LOG.info("stopping serving peer traffic");
    peerServer.close();
    LOG.info("stopped serving peer traffic");
    transport.close();
    threads.close();
    replica.close();
    slowWork.close();
    peerLoops.close();
    certificates.close();
    metrics.close();
    if (tracing != null) {
      tracing.close();
    }
    LOG.atInfo()
        .addKeyValue("name", config.identity().name())
        .addKeyValue("data-dir", config.storage().dataDir())
        .log("closed etcd server");
  }

  /// Its followers would miss a leader for an election timeout before they elect another.
  private void handOver() {
    if (!replica.raft().view().isLeader()) {
      return;
    }
    boolean another;
    try {
      another =
          replica
              .raft()
              .transferLeadership()
              .completeOnTimeout(
                  false, 2L * config.timing().electionMillis(), TimeUnit.MILLISECONDS)
              .get();
    } catch (InterruptedException | ExecutionException e) {
      another = false;
    }
    if (another) {
      LOG.atInfo()
          .addKeyValue("local-member-id", MemberIds.hex(memberId()))
          .addKeyValue("old-leader-member-id", MemberIds.hex(memberId()))
          .addKeyValue("new-leader-member-id", MemberIds.hex(replica.raft().view().leader()))
          .log("leadership transfer finished");
    } else if (replica.membership().members().stream().filter(m -> !m.learner()).count() == 1) {
      LOG.atInfo()
          .addKeyValue("local-member-id", MemberIds.hex(memberId()))
          .log("skipped leadership transfer for single voting member cluster");
    } else {
      LOG.atWarn()
          .addKeyValue("local-member-id", MemberIds.hex(memberId()))
          .log("leadership transfer failed");
    }
  }

  /// What the store's backend tells, on its thread.
  private final class StoreListener implements BackendListener {
    @Override
    public void failed(StorageException cause) {
      // While the member is put together, whoever reads ends the start.
      if (replica != null) {
        fail(cause);
      }
    }

    @Override
    public void committed(CommitTimes times) {
      // Null while a leader's snapshot is taken over at the start.
      if (memberMetrics != null) {
        memberMetrics.committed(times);
      }
    }

    @Override
    public void spaceChanged(BackendSpace space) {
      // Null while the member is put together; its space looks for itself later.
      if (replica != null) {
        replica.spaceChanged();
      }
    }
  }
}
