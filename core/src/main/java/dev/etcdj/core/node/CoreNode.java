package dev.etcdj.core.node;

import dev.etcdj.core.agent.Agent;
import dev.etcdj.core.agent.ChainedAgent;
import dev.etcdj.core.agent.DrivenAgent;
import dev.etcdj.core.agent.FunctionAgent;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.consensus.raftnode.LogCompactor;
import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.consensus.raftnode.RaftView;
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
/// The work of a node is done by [Agent]s, which are loops that have no thread of their own. The
/// code that creates the node runs the [#storageAgents] and the [#loopAgents], passes the Raft
/// messages of other members to [#raft], and calls [#start]. To shut down, that code calls
/// [StateMachine#stop], stops running the agents, and calls [#close].
public final class CoreNode implements AutoCloseable {
  /// As in etcd, a watch response is split into fragments when it exceeds `--max-request-bytes` by
  /// this many bytes, if the watcher has asked for fragments.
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

  /// The clock, the random numbers and the network of a node. Simulation tests replace all three.
  ///
  /// @param nanoClock a monotonic clock
  /// @param randomInt returns a number that is at least 0 and less than its argument
  /// @param peers sends Raft messages to other members; [CoreNode#start] gives it their URLs
  /// @param calls sends the requests to other members that are not Raft messages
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
    // The Raft loop and the state machine depend on each other, and the Raft loop is built first.
    // So it gets method references, such as this::machine, which read a field only when they are
    // called. By then this constructor has assigned the field.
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
        wakeups.raft()::runInlineOrWake,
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

  /// Returns the agents that read and write the store and the WAL. Start these agents before the
  /// [#loopAgents].
  public List<DrivenAgent> storageAgents() {
    Backend backend = storage.backend();
    var preparer = storage.log().wal().preparer();
    preparer.wakeWith(wakeups.segments());
    var reader = storage.log().wal().reader();
    reader.wakeWith(wakeups.walRead());
    // Installing a snapshot from the leader replaces the KvStore, so the agent looks up the current
    // KvStore on each call.
    Agent compaction =
        new FunctionAgent(
            "compaction",
            () -> machine.state().kv().doWork(),
            () -> machine.state().kv().nanosUntilDue());
    // Under light load, the wal-sync thread may also run the Raft loop and the apply loop inline,
    // right after it has synced the WAL. A single write then avoids two thread switches. Under
    // heavy load, each of the two loops runs on its own thread.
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

  /// Returns the agents of the apply loop, the timers and the Raft loop. Start them in this order.
  public List<DrivenAgent> loopAgents() {
    return List.of(
        new DrivenAgent(applyLoop(), wakeups.apply()),
        new DrivenAgent(machine.timers(), wakeups.timers()),
        new DrivenAgent(raft, wakeups.raft()));
  }

  private static long never() {
    return Long.MAX_VALUE;
  }

  /// Gives the members' URLs to the transport. Starts the timers that retry and time out requests,
  /// and the timers that expire and checkpoint leases.
  public void start() {
    peerUpdates.open();
    machine.start();
    leaseTasks.start(machine.timers());
  }

  /// Passes to `routes` the URL path and the handler of each lease request that other members may
  /// send to this node.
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

  /// Returns how many times this member has transferred its leadership for a reason of the given
  /// kind. Thread-safe.
  public long transfersTotal(TransferReason.Kind kind) {
    return events.transfers(kind);
  }

  /// Returns whether this member leads in `view` because the previous leader transferred leadership
  /// to it. Thread-safe.
  public boolean leadsByTransfer(RaftView view) {
    return events.leadsByTransfer(view);
  }

  /// Returns how many times this member has proposed to revoke an expired lease. Thread-safe.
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

  /// Syncs and closes the WAL and the store. All agents must have stopped before this call.
  @Override
  public void close() {
    watches.close();
    walWriter.close();
    machine.state().kv().close();
    storage.backend().close();
  }
}
