package dev.etcdj.server.member;

import dev.etcdj.core.agent.AgentThreads;
import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.consensus.raftnode.RaftTraceLog;
import dev.etcdj.core.login.Credentials;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.node.Node;
import dev.etcdj.core.node.NodeServices;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.node.Wakeups;
import dev.etcdj.core.service.auth.TokenAuthenticator;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.admission.Window;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.policy.BigReads;
import dev.etcdj.server.admission.policy.OverloadControl;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.api.grpc.GrpcHealth;
import dev.etcdj.server.api.grpc.GrpcServices;
import dev.etcdj.server.api.login.Logins;
import dev.etcdj.server.api.login.TokenOptions;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.api.service.backup.BackupOperations;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.backup.BackupControl;
import dev.etcdj.server.backup.ContinuousBackup;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.cluster.join.RemoteCluster;
import dev.etcdj.server.cluster.join.StoreAccess;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.cluster.version.Version;
import dev.etcdj.server.cluster.version.VersionMonitor;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.consensus.peer.Dialer;
import dev.etcdj.server.consensus.peer.HttpPeerCalls;
import dev.etcdj.server.consensus.peer.HttpPeerTransport;
import dev.etcdj.server.consensus.peer.PeerClient;
import dev.etcdj.server.consensus.peer.PeerIdentity;
import dev.etcdj.server.consensus.peer.PeerServer;
import dev.etcdj.server.consensus.peer.PeerTimeouts;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import dev.etcdj.server.member.RunningMember.StorageOpener;
import dev.etcdj.server.member.core.Limits;
import dev.etcdj.server.member.core.MemberCore;
import dev.etcdj.server.observability.history.DeleteCounter;
import dev.etcdj.server.observability.history.MemberReadings;
import dev.etcdj.server.observability.metrics.BackupMetrics;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.observability.tracing.RequestTracing;
import dev.etcdj.server.observability.usage.RevisionSampler;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Builds the parts of a member in dependency order and connects them. It opens the storage, but
/// no port listens and no agent runs until [RunningMember] starts them.
///
/// Where two parts call each other, the first gets a [Deferred] reference to the second. No part
/// gets a reference to this object.
final class MemberParts {
  final Wakeups wakeups = new Wakeups();
  final SlowWork slowWork = new SlowWork();
  final Certificates certificates;
  final EventLoops peerLoops;
  final MemberLog log;
  final Metrics metrics;
  // Null if tracing is off, so that its classes are not loaded.
  final @Nullable RequestTracing tracing;
  final RequestObservers observers;
  final HistoryWiring history;
  final HttpPeerTransport transport;
  final MemberCore core;
  final VersionMonitor versionMonitor;
  final MemberChanges changes;
  private final SnapshotTransfers snapshots;
  final GrpcHealth grpcHealth = new GrpcHealth();
  private final BackupOperations backupCalls;
  final @Nullable QuotaFileWatcher quotaFile;
  final PeerServer peerServer;
  final ClientListener clients;
  final AgentThreads threads;

  /// @throws StartException if the certificates or the stored data cannot be used
  MemberParts(
      ServerConfig config,
      TokenOptions tokens,
      MemoryBudget memory,
      LongSupplier nanoClock,
      StorageOpener opener,
      ClientSockets sockets,
      MemberLifecycle lifecycle)
      throws StartException {
    Deferred<MemberCore> laterCore = new Deferred<>();
    Deferred<VersionMonitor> laterVersions = new Deferred<>();
    Runnable onRemoved = () -> lifecycle.failAsRemoved(laterCore.get().machine().timers());

    // Storage. A member without data asks its peers first.
    this.certificates = Certificates.load(config, InstantSource.system());
    this.peerLoops = new EventLoops("peer", 1, config.peers().isLocal());
    Path snapshotFolder = DataDir.of(config.storage()).snap();
    SnapshotFiles snapshotFiles = new SnapshotFiles(snapshotFolder);
    Dialer dialer = dialer(config, peerLoops, certificates);
    BackendEvents backendEvents = new BackendEvents();
    BackendOptions backendOptions =
        BackendOptions.of(nanoClock, wakeups.backend())
            .withCadence(config.storage().backendBatchLimit(), config.storage().backendBatchNanos())
            .withBatchBytes(memory.memtableBytes())
            .withListener(backendEvents);
    MemberStorage storage;
    try {
      DataDir.of(config.storage()).requireRestoreFinished();
      storage =
          opener.open(
              config,
              backendOptions,
              memory.raftLogBytes(),
              new RemoteCluster(new PeerClient(dialer)));
    } catch (StartException | RuntimeException e) {
      peerLoops.close();
      throw e;
    }
    this.log = storage.log();
    long self = storage.log().metadata().nodeId();
    long clusterId = storage.log().metadata().clusterId();

    // Metrics and tracing.
    this.metrics =
        metrics(
            config, self, () -> clusterMinor(laterCore.get().machine().membership()), nanoClock);
    this.tracing =
        config.tracing().enabled() ? new RequestTracing(config.tracing(), nanoClock) : null;
    MemberMetrics memberMetrics = new MemberMetrics(metrics, InstantSource.system());
    this.observers = new RequestObservers(config, memory, slowWork, nanoClock);
    backendEvents.onCommit(memberMetrics::committed);

    // The peer transport and the core.
    this.transport =
        new HttpPeerTransport(
            new PeerIdentity(
                self, clusterId, Version.ETCD, Urls.texts(config.identity().peerUrls())),
            metrics.network(),
            dialer,
            nanoClock,
            InstantSource.system());
    DeleteCounter deletes = new DeleteCounter();
    CoreEvents events =
        new CoreEvents(
            lifecycle,
            () -> laterVersions.get().termBegan(),
            onRemoved,
            memberMetrics,
            new StageClock(
                metrics.server(),
                nanoClock,
                config.timing().slowApplyNanos(),
                observers::ownEntryApplied),
            deletes,
            tracing,
            nanoClock);
    try {
      // This reads all stored data, so it can find damage that opening the files did not.
      this.core =
          new MemberCore(
              config,
              Limits.within(memory),
              storage,
              wakeups,
              coreSeams(transport, nanoClock),
              events);
    } catch (StorageException damaged) {
      storage.log().wal().close();
      storage.backend().close();
      transport.close();
      peerLoops.close();
      throw new StartException(damaged.getMessage() + MemberLog.remedy(damaged), damaged);
    }
    laterCore.set(core);
    backendEvents.onFailure(lifecycle::fail);
    backendEvents.onSpaceChange(core::spaceChanged);
    RaftLoop raft = core.raft();
    StateMachine machine = core.machine();
    storage
        .backend()
        .pacer()
        .yieldTo(() -> raft.hasWaitingWrites(machine.applier().appliedIndex()));
    SnapshotTaker taker = new SnapshotTaker(machine.applyLoop(), machine.state());
    this.snapshots =
        new SnapshotTransfers(snapshotFolder, snapshotFiles, taker, memberMetrics, nanoClock);
    transport.start(new PeerLink(core, snapshots));
    this.versionMonitor =
        new VersionMonitor(
            machine.membership(),
            raft,
            machine.proposer(),
            transport.client(),
            machine.state().downgrade(),
            Version.ETCD);
    laterVersions.set(versionMonitor);

    // The client services.
    Credentials credentials = credentials(config, tokens, machine, slowWork, nanoClock);
    Consumer<Boolean> setServing =
        serving -> grpcHealth.setServing(serving && !lifecycle.isClosed());
    PrefixQuotas quotas = new PrefixQuotas(() -> machine.state().kv().usage(), nanoClock);
    OverloadControl overload =
        core.overloadControl(
            config.limits().prefixQuotaFile() == null ? null : quotas,
            new BigReads.Limits(memory.openCalls() / 2, memory.maxResponseBytes(), snapshotFolder),
            memory.cachedStoreBytes(),
            slowWork.bigReads());
    this.changes =
        Reconfiguration.of(
            config, raft, machine, transport, core.health(), memberMetrics, nanoClock);
    NodeServices.Parts node = core.node().serviceParts();
    Services operations =
        new Services(
            node,
            new NodeServices(
                node,
                new NodeServices.Options(
                    overload,
                    credentials,
                    new TokenAuthenticator(
                        machine.state(), machine.applier(), machine.reads(), credentials.tokens()),
                    observers,
                    new WatchClock(metrics.storage(), nanoClock))),
            overload,
            new Services.Administration(
                core.health(),
                changes,
                Defragmentations.of(config, machine, metrics, setServing, nanoClock),
                snapshots::open));
    StatusReporter status = operations.status();
    GrpcServices services = new GrpcServices(operations, grpcHealth, metrics.grpc()::sentAlong);
    this.backupCalls = operations.backup();
    InspectOperations inspect = operations.inspect();
    this.quotaFile =
        UsageWiring.connect(config, machine.state(), inspect, quotas, metrics, slowWork);
    inspect.describe.connect(
        slowWork.reports(),
        _ ->
            MemberDescription.of(
                config, certificates, status, metrics, replicas(machine.membership())));
    RevisionSampler revisions =
        new RevisionSampler(
            raft::view,
            machine.applier()::appliedIndex,
            machine.state()::revision,
            machine.reads()::ready,
            nanoClock);
    var _ = machine.timers().every(RevisionSampler.PERIOD_NANOS, revisions::sample);
    Window window = core.admission().window();
    Runnable followDistance =
        () ->
            window.setRoundTrip(
                transport.roundTripNanos(raft.view().leader()), memory.maxWindowBytes());
    var _ = machine.timers().every(TimeUnit.SECONDS.toNanos(1), followDistance);
    inspect.revisionTimes.connect(slowWork.reports(), _ -> revisions.report());

    // The ports and the threads.
    DescriptorShares shares = DescriptorShares.ofProcess();
    MemberVersions versions = new MemberVersions(machine.membership(), status);
    this.peerServer =
        new PeerServer(
            peerLoops,
            new ConnectionLimit("peer", shares.peers(), metrics.connections("peer")),
            transport,
            machine.membership(),
            versions,
            core.health()::possibleReplicas);
    core.addPeerRoutes(peerServer::answer);
    StoreAccess access =
        new StoreAccess(machine.membership(), transport::activeSince, observers::peerRequest);
    PeerRoutes.serve(peerServer, raft, machine, taker, operations, snapshotFolder, access);
    memberMetrics.bind(core, memory);
    certificates.bind(metrics);
    this.clients =
        new ClientListener(
            config,
            sockets,
            certificates.clients(),
            operations,
            services,
            grpcHealth,
            status,
            versions,
            metrics,
            tracing == null ? List.of(metrics.grpc()) : List.of(metrics.grpc(), tracing),
            new ConnectionLimit(
                "client",
                Math.min(shares.clients(), memory.clientConnections()),
                new PooledConnections(memory.pool(), metrics.connections("client"))),
            peerLoops);
    core.health().onShedding(grpcHealth::setShedding);
    core.health().onShedding(clients::setShedding);
    clients.whenLost(lifecycle::fail);
    peerLoops.whenLost(lifecycle::fail);
    observers.start(operations, machine, core.node().watches(), metrics.server());
    this.history =
        new HistoryWiring(
            DataDir.of(config.storage()),
            core,
            transport,
            metrics,
            inspect,
            new MemberReadings(
                metrics,
                inspect,
                machine.membership(),
                status::status,
                () -> MemberDescription.withoutMetrics(config, certificates, status)),
            deletes,
            slowWork,
            nanoClock);
    this.threads = new AgentThreads(lifecycle::fail);
  }

  /// Call it before any agent runs.
  ContinuousBackup attachBackup(ServerConfig config, Backup objects, MemoryBudget memory) {
    StateMachine machine = core.machine();
    ContinuousBackup backup =
        ContinuousBackup.attach(
            config,
            objects,
            new ContinuousBackup.Host(
                core.raft(),
                machine.state(),
                machine.applier(),
                machine.applyLoop(),
                machine.reads(),
                machine.timers(),
                log,
                snapshots::open,
                core.fence()),
            memory.backupBytes(),
            new ContinuousBackup.Seams(
                System::nanoTime, InstantSource.system(), new SecureRandom()::nextLong));
    metrics.add(BackupMetrics.of(backup));
    BackupControl control = new BackupControl(backup.uploader());
    backupCalls.connect(control);
    history.recordBackup(control::status);
    return backup;
  }

  static Dialer dialer(ServerConfig config, EventLoops loops, Certificates certificates) {
    return new Dialer(
        loops,
        certificates.peers(),
        PeerTimeouts.of(config.timing()),
        config.features().has(Feature.SET_MEMBER_LOCAL_ADDR)
            ? config.identity().outwardAddress()
            : null);
  }

  private static Metrics metrics(
      ServerConfig config, long self, Supplier<String> clusterVersion, LongSupplier nanoClock) {
    return new Metrics(
        new Metrics.About(
            self,
            Version.ETCD,
            Version.OWN,
            clusterVersion,
            config.features().states(),
            config.http().extensiveMetrics()),
        nanoClock);
  }

  private List<Long> replicas(Membership membership) {
    return membership.members().stream()
        .filter(member -> member.learner() && core.health().isReplica(member.id()))
        .map(member -> member.id())
        .toList();
  }

  /// Returns the major and minor cluster version, or an empty string until it is decided.
  private static String clusterMinor(Membership membership) {
    String version = membership.clusterVersion();
    return version == null ? "" : version.substring(0, version.lastIndexOf('.'));
  }

  private static Node.Dependencies coreSeams(HttpPeerTransport transport, LongSupplier nanoClock) {
    Random random = new Random(new SecureRandom().nextLong());
    return new Node.Dependencies(
        nanoClock,
        random::nextInt,
        new RaftTraceLog(),
        transport,
        new HttpPeerCalls(transport.client()));
  }

  private static Credentials credentials(
      ServerConfig config,
      TokenOptions tokens,
      StateMachine machine,
      SlowWork slowWork,
      LongSupplier nanoClock) {
    return Logins.credentials(
        tokens,
        config.auth().bcryptCost(),
        machine.state().auth(),
        machine.timers(),
        new Logins.Dependencies(
            nanoClock,
            InstantSource.system(),
            new SecureRandom()::nextBytes,
            slowWork.passwords()));
  }

  /// Counts the open connections in the pool as well.
  private record PooledConnections(MemoryPool pool, ConnectionCounts counts)
      implements ConnectionCounts {
    @Override
    public void open(int change) {
      pool.addConnections(change);
      counts.open(change);
    }

    @Override
    public void ended(End why) {
      counts.ended(why);
    }
  }
}
