package dev.etcdj.core.node;

import dev.etcdj.core.agent.Agent;
import dev.etcdj.core.agent.ChainedAgent;
import dev.etcdj.core.agent.DrivenAgent;
import dev.etcdj.core.agent.FunctionAgent;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.consensus.raftnode.LogCompactor;
import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.consensus.raftnode.ReadyPump;
import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.core.consensus.raftnode.WalLog;
import dev.etcdj.core.consensus.read.ReadLeases;
import dev.etcdj.core.lease.LeaseRenewals;
import dev.etcdj.core.statemachine.apply.ApplyLoop;
import dev.etcdj.core.statemachine.apply.ApplyTask;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.raft.RaftConfig;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.trace.TraceSink;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalWriter;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;

/// One member of a cluster, without sockets and threads: Raft, the WAL, the state machine, watches
/// and leases.
///
/// The owner drives the [#storageAgents] and the [#loopAgents], passes the other members' messages
/// to [#raft], and calls [#start]. To shut down, it stops the [#machine], stops driving the agents,
/// and calls [#close].
public final class CoreNode implements AutoCloseable {
  /// As in etcd, a watch response may exceed the request limit by this much before it is split.
  private static final int FRAGMENT_OVERHEAD_BYTES = 512 << 10;

  private final NodeConfig config;
  private final NodeLimits limits;
  private final NodeStorage storage;
  private final Wakeups wakeups;
  private final Dependencies dependencies;
  private final NodeListener listener;

  private final WatchHub watches;
  private final PeerUpdates peerUpdates;
  private final WalWriter walWriter;
  private final RaftEventDispatcher events;
  private final RaftLoop raft;
  private final StateMachine machine;
  private final LeaseTasks leaseTasks;

  /// The clock, the randomness and the network, which the simulation replaces.
  ///
  /// @param nanoClock a monotonic clock
  /// @param randomInt returns a number that is at least 0 and less than its argument
  /// @param peers sends Raft messages; it receives the members' URLs in [#start]
  /// @param calls sends all other requests to members
  public record Dependencies(
      LongSupplier nanoClock,
      IntUnaryOperator randomInt,
      TraceSink trace,
      PeerTransport peers,
      PeerCalls calls) {}

  /// @param storage the opened WAL and store; the backend must call `wakeups.backend()` when it has
  ///     work
  public CoreNode(
      NodeConfig config,
      NodeLimits limits,
      NodeStorage storage,
      Wakeups wakeups,
      Dependencies dependencies,
      WalWriter.WalMetrics walMetrics,
      PeerHealth health,
      NodeListener listener) {
    this.config = config;
    this.limits = limits;
    this.storage = storage;
    this.wakeups = wakeups;
    this.dependencies = dependencies;
    this.listener = listener;
    LongSupplier clock = dependencies.nanoClock();
    Wal wal = storage.log().wal();

    this.watches = new WatchHub(watchOptions(), clock, dependencies.randomInt(), wakeups.watch());
    this.walWriter =
        new WalWriter(wal, limits.queues().wal(), wakeups.wal(), walMetrics, listener::failed);
    // Raft and the state machine depend on each other. Raft is built first, so its callbacks read
    // the fields that are assigned later only when they run.
    this.peerUpdates = new PeerUpdates(dependencies.peers(), this::membership, health, listener);
    this.events =
        new RaftEventDispatcher(dependencies.trace(), this::machine, this::leaseTasks, health);
    this.raft = raftLoop(health);
    this.machine =
        new StateMachine(
            config,
            limits,
            new StateMachine.Identity(
                storage.memberId(), storage.clusterId(), dependencies.randomInt()),
            new StateMachine.Storage(
                storage.backend(),
                storage.file(),
                this::openKv,
                state -> storage.installer().apply(state, watches),
                new WalDisk(wal.preparer(), wakeups.segments())),
            new StateMachine.Peers(raft, peerUpdates, dependencies.peers()::activeSince),
            new StateMachine.Scheduling(clock, wakeups.apply(), wakeups.timers()),
            listener);
    watches.attach(machine.state().kv());
    this.leaseTasks = new LeaseTasks(config, raft, machine, dependencies.calls(), health, clock);
  }

  private WatchHub.Options watchOptions() {
    return new WatchHub.Options(
        limits.watch().cacheBytes(),
        limits.watch().ringRevisions(),
        config.requests().maxRequestBytes() + FRAGMENT_OVERHEAD_BYTES,
        config.timing().watchProgressNanos(),
        1_000,
        limits.watch().largeRevisionBytes(),
        limits.watch().maxWholeBytes());
  }

  private KvStore openKv(LeaseStore leases) {
    return KvStore.open(
        storage.backend(),
        leases,
        listener.wrapEventSink(watches),
        new KvStore.Options(
            config.retention().compactionBatchLimit(),
            config.retention().compactionSleepNanos(),
            dependencies.nanoClock(),
            wakeups.compaction(),
            listener.storeMetrics(),
            limits.index().maxBytes(),
            limits.requests().resultBytes()));
  }

  private RaftLoop raftLoop(PeerHealth health) {
    NodeStorage.Log recovered = storage.log();
    WalLog log =
        new WalLog(
            recovered.memory(),
            recovered.wal().reader(),
            recovered.compactedIndex(),
            recovered.applied(),
            Math.min(limits.raft().messageBytes(), limits.raft().log().memoryBytes() / 4));
    RawNode node = new RawNode(raftConfig(log, health));
    return new RaftLoop(
        node,
        new ReadyPump(
            storage.memberId(),
            log,
            walWriter::submit,
            walWriter::flush,
            this::apply,
            dependencies.peers()),
        logCompactor(node, log),
        events,
        new RaftLoop.Ticks(
            dependencies.nanoClock(),
            config.timing().heartbeatNanos(),
            config.timing().electionTicks()),
        wakeups.raft(),
        wakeups.raft()::invoke,
        new RaftLoop.Capacity(limits.queues().raft(), limits.queues().proposalBytes()));
  }

  private RaftConfig raftConfig(WalLog log, PeerHealth health) {
    NodeConfig.Role role = config.role();
    return RaftConfig.builder(
            storage.memberId(), log, new RaftpbConfChangeCodec(), dependencies.randomInt())
        .applied(storage.log().applied())
        .trace(dependencies.trace())
        .timing(config.timing().electionTicks(), 1)
        .maxSizePerMessage(limits.raft().messageBytes())
        .maxInflight(limits.raft().inflightMessages(), limits.raft().inflightBytes())
        .preVote(role.preVote())
        .candidacy(new RaftConfig.Candidacy(role.replica(), health::yieldsTo))
        .lease(
            ReadLeases.of(
                role.leaseRead(),
                config.timing().heartbeatNanos(),
                dependencies.nanoClock(),
                storage.log().firstStart()))
        .build();
  }

  private LogCompactor logCompactor(RawNode node, WalLog log) {
    NodeLimits.Log logLimits = limits.raft().log();
    StoreCheckpointer checkpointer =
        new StoreCheckpointer(
            this::applyLoop,
            storage.backend(),
            storage.onCheckpoint(),
            this::membership,
            listener,
            dependencies.nanoClock());
    return new LogCompactor(
        node,
        log,
        new LogCompactor.Storage(
            checkpointer, storage.backend()::sizeInUseBytes, walWriter::release, walWriter::retain),
        new LogCompactor.Limits(
            config.retention().snapshotCount(),
            logLimits.checkpointBytes(),
            config.retention().snapshotCatchupEntries(),
            logLimits.compactionInterval(),
            logLimits.memoryBytes()),
        storage.log().appliedChanges());
  }

  /// The agents that read and write the store and the WAL. Start them before the [#loopAgents].
  public List<DrivenAgent> storageAgents() {
    Backend backend = storage.backend();
    var preparer = storage.log().wal().preparer();
    preparer.wakeWith(wakeups.segments());
    var reader = storage.log().wal().reader();
    reader.wakeWith(wakeups.walRead());
    // A snapshot from the leader replaces the KvStore, so each step looks it up.
    Agent compaction =
        new FunctionAgent(
            "compaction",
            () -> machine.state().kv().doWork(),
            () -> machine.state().kv().nanosUntilDue());
    Agent walSync =
        new ChainedAgent(
            new FunctionAgent("wal-sync", walWriter::doWork, CoreNode::never),
            walWriter::isLightlyLoaded,
            List.of(wakeups.raft(), wakeups.apply()));
    return List.of(
        new DrivenAgent(
            new FunctionAgent(
                "backend", listener.wrapBackendWork(backend::doWork), backend::nanosUntilDue),
            wakeups.backend()),
        new DrivenAgent(compaction, wakeups.compaction()),
        new DrivenAgent(
            new FunctionAgent("watch-sync", watches::doWork, watches::nanosUntilDue),
            wakeups.watch()),
        new DrivenAgent(walSync, wakeups.wal()),
        new DrivenAgent(
            new FunctionAgent("wal-read", reader::doWork, CoreNode::never), wakeups.walRead()),
        new DrivenAgent(
            new FunctionAgent("wal-segments", preparer::doWork, CoreNode::never),
            wakeups.segments()));
  }

  /// The apply loop, the timers and the Raft loop, in the order in which they must be started.
  public List<DrivenAgent> loopAgents() {
    return List.of(
        new DrivenAgent(applyLoop(), wakeups.apply()),
        new DrivenAgent(machine.timers(), wakeups.timers()),
        new DrivenAgent(raft, wakeups.raft()));
  }

  private static long never() {
    return Long.MAX_VALUE;
  }

  /// Gives the members' URLs to the transport, and starts the timeouts and the expiry of leases.
  public void start() {
    peerUpdates.open();
    machine.start();
    leaseTasks.start(machine.timers());
  }

  /// Registers the path and handler of each request that this node serves for other members.
  public void addPeerRoutes(BiConsumer<String, PeerCalls.Handler> routes) {
    leaseTasks.addPeerRoutes(routes);
  }

  /// Returns the parts from which [NodeServices] is built.
  public NodeServices.Parts serviceParts() {
    return new NodeServices.Parts(config, raft, machine, watches, leaseTasks.renewals);
  }

  public RaftLoop raft() {
    return raft;
  }

  public StateMachine machine() {
    return machine;
  }

  public WatchHub watches() {
    return watches;
  }

  public LeaseRenewals leaseRenewals() {
    return leaseTasks.renewals;
  }

  /// How many leader transfers this member has made for this kind of reason. Thread-safe.
  public long transfersTotal(TransferReason.Kind kind) {
    return events.transfers(kind);
  }

  /// How many revokes of expired leases this member has proposed. Thread-safe.
  public long expiredLeasesTotal() {
    return leaseTasks.expirer.expiredTotal();
  }

  private boolean apply(ApplyTask task) {
    return applyLoop().offer(task);
  }

  private ApplyLoop applyLoop() {
    return machine.applyLoop();
  }

  private LeaseTasks leaseTasks() {
    return leaseTasks;
  }

  private ClusterMembership membership() {
    return machine.membership();
  }

  /// Syncs and closes the WAL and the store. No agent may be running.
  @Override
  public void close() {
    watches.close();
    walWriter.close();
    machine.state().kv().close();
    storage.backend().close();
  }
}
