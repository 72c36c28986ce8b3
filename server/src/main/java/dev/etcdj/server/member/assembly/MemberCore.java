package dev.etcdj.server.member.assembly;

import dev.etcdj.core.agent.DrivenAgent;
import dev.etcdj.core.agent.FunctionAgent;
import dev.etcdj.core.agent.Wakeup;
import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.membership.MemberReplacedException;
import dev.etcdj.core.node.CoreNode;
import dev.etcdj.core.node.NodeStorage;
import dev.etcdj.core.node.PeerHealth;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.node.Wakeups;
import dev.etcdj.core.statemachine.apply.SnapshotInstaller;
import dev.etcdj.core.statemachine.state.ClusterMembership;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.raft.message.Message;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.policy.BigReads;
import dev.etcdj.server.admission.policy.OverloadControl;
import dev.etcdj.server.admission.policy.ReadScheduler;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.cluster.capacity.ClusterWatchBacklog;
import dev.etcdj.server.cluster.capacity.IndexShares;
import dev.etcdj.server.cluster.corruption.CorruptAlarm;
import dev.etcdj.server.cluster.corruption.EffectCheck;
import dev.etcdj.server.cluster.corruption.ReplicaAlarm;
import dev.etcdj.server.cluster.corruption.RollbackCheck;
import dev.etcdj.server.cluster.health.LocalFaults;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.cluster.health.ReplicaLag;
import dev.etcdj.server.cluster.health.SlowSyncs;
import dev.etcdj.server.cluster.leadership.DiskHandOver;
import dev.etcdj.server.cluster.leadership.LeaderPriority;
import dev.etcdj.server.cluster.leadership.TieBreaker;
import dev.etcdj.server.config.Feature;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.snapshot.StoreInstaller;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// A member without ports and threads: a [CoreNode], with admission, health and the cluster's
/// checks.
///
/// The owner drives the [#agents] and then calls [#start]. To shut down, it calls [#stop], stops
/// driving the agents, and calls [#close].
public final class MemberCore implements AutoCloseable {
  /// In this time a replaced member applies the rest of its WAL, so that its store can be saved.
  private static final long REPLACED_EXIT_NANOS = 1_000_000_000L;

  private final ServerConfig config;
  private final MemberStorage storage;
  private final Wakeup watermarksWakeup = new Wakeup();
  private final CoreNode node;
  private final CoreNode.Dependencies dependencies;
  private final MemberListener listener;

  /// Last of the entries by which `--force-new-cluster` has removed the others, else 0.
  private final long forcedIndex;

  private final RaftLoop raft;
  private final StateMachine machine;
  private volatile Runnable afterInstall = () -> {};
  private final ClusterWatchBacklog watchBacklog;
  private final Admission admission;
  private final MemberHealth health;
  private final EffectCheck effects;
  private final RollbackCheck rollbacks;
  private final IndexShares indexShares;
  private final ReplicaAlarm alarm;
  private final ReplicaLag lag;

  /// @param storage its backend wakes `wakeups.backend()`
  public MemberCore(
      ServerConfig config,
      Limits limits,
      MemberStorage storage,
      Wakeups wakeups,
      CoreNode.Dependencies dependencies,
      MemberListener listener) {
    this.config = config;
    this.storage = storage;
    this.dependencies = dependencies;
    this.listener = listener;
    this.forcedIndex = config.cluster().forceNew() ? storage.log().memory().lastIndex() : 0;
    long self = storage.log().metadata().nodeId();
    LongSupplier clock = dependencies.nanoClock();

    SlowSyncs syncs =
        new SlowSyncs(
            config.timing().leaderFsyncLimitNanos(), listener.walMetrics(), clock.getAsLong());
    int maxRequestBytes =
        limits.admission().sizes().maxRequestBytes(config.limits().maxRequestBytes());
    this.node =
        new CoreNode(
            NodeSettings.of(config, maxRequestBytes),
            limits.node(),
            nodeStorage(),
            wakeups,
            dependencies,
            syncs,
            new HealthOfPeers(),
            listener);
    this.raft = node.raft();
    this.machine = node.machine();
    this.watchBacklog = new ClusterWatchBacklog(membership(), dependencies.calls(), clock);
    var stores = machine.state();
    limits
        .admission()
        .pool()
        .shareWithIndex(() -> stores.kv().indexBytes() + stores.leases().heapBytes());
    this.admission =
        new Admission(
            limits.admission(),
            config.features().has(Feature.PRIORITY_REQUEST),
            new Admission.Load(
                machine.proposer()::applyNanosPerEntry,
                node.watches()::revision,
                watchBacklog::report),
            new Admission.Clock(clock, machine.timers()::after));
    int priority = config.timing().leaderPriority();
    MemberCalls calls = new MemberCalls(membership(), dependencies.calls());
    this.health =
        new MemberHealth(
            new LocalFaults(
                machine.space(),
                raft,
                syncs,
                machine.applier()::appliedIndex,
                machine.applyLoop()::isInstalling,
                config.timing().electionNanos(),
                clock),
            new MemberHealth.Self(
                priority,
                config.features().has(Feature.LEASE_CHECKPOINT),
                () -> stores.alarms().isActive(self, AlarmType.CORRUPT)),
            raft,
            calls,
            dependencies.peers()::activeSince,
            clock);
    health.afterEachCheck(new DiskHandOver(health, raft, clock)::look);
    health.afterEachCheck(
        priority == MemberHealth.TIE_BREAKER
            ? new TieBreaker(health, raft, clock)::look
            : new LeaderPriority(priority, health, raft, clock)::look);
    this.lag = new ReplicaLag(membership(), machine.reads(), clock);
    this.alarm = new ReplicaAlarm(calls, new CorruptAlarm(machine.proposer()));

    this.effects =
        new EffectCheck(
            machine.applyLoop(),
            machine.applier().writeSetChecksums(),
            raft,
            membership(),
            machine.state().alarms(),
            dependencies.calls(),
            clock,
            alarm);
    this.rollbacks =
        new RollbackCheck(
            membership(),
            // Who forces a new cluster accepts that entries are lost.
            config.cluster().forceNew() ? Long.MAX_VALUE : storage.log().memory().lastIndex(),
            machine.applier()::appliedIndex,
            storage.watermarks(),
            watermarksWakeup,
            dependencies.calls(),
            clock);
    this.indexShares = new IndexShares(machine.space().index(), membership(), health.peers());
  }

  private NodeStorage nodeStorage() {
    MemberLog log = storage.log();
    return new NodeStorage(
        log.metadata().nodeId(),
        log.metadata().clusterId(),
        new NodeStorage.Log(
            log.wal(),
            log.memory(),
            log.applied(),
            log.compactedIndex(),
            log.appliedChanges(),
            storage.bootstrap() != null),
        storage.backend(),
        DataDir.of(config.storage()).db(),
        this::snapshotInstaller,
        storage.install()::removeOutdated);
  }

  private SnapshotInstaller snapshotInstaller(ReplicatedState state, WatchHub watches) {
    StoreInstaller installer = new StoreInstaller(storage.install(), state, watches);
    return snapshot -> {
      boolean installed = installer.install(snapshot);
      afterInstall.run();
      return installed;
    };
  }

  /// Health is computed from the node's state, and the node asks for it only once it runs.
  private final class HealthOfPeers implements PeerHealth {
    @Override
    public boolean canServe(long id) {
      return health.canServe(id);
    }

    @Override
    public boolean isPreferred(long id, long match) {
      return health.isPreferred(id, match);
    }

    @Override
    public boolean yieldsTo(long id) {
      return config.timing().leaderPriority() == MemberHealth.TIE_BREAKER && health.isPreferred(id);
    }

    @Override
    public boolean allAcceptCheckpoints() {
      return health.peers().allAcceptCheckpoints();
    }

    @Override
    public boolean isEtcd(long id) {
      return health.peers().isEtcd(id);
    }

    @Override
    public void onMemberChanged(long id) {
      health.memberChanged(id);
    }
  }

  /// All agents, in the order in which they must be started.
  public List<DrivenAgent> agents() {
    List<DrivenAgent> agents = new ArrayList<>(node.storageAgents());
    agents.add(
        new DrivenAgent(
            new FunctionAgent("watermarks", this::saveMarks, () -> Long.MAX_VALUE),
            watermarksWakeup));
    agents.addAll(node.loopAgents());
    return agents;
  }

  private boolean saveMarks() {
    return storage.fence().save() || storage.watermarks().save();
  }

  /// Begins to talk to the other members and tells them of this one.
  ///
  /// @param published runs once the cluster knows this member, so that clients may come; on the
  ///     apply loop, must not block
  public void start(Runnable published) {
    storage.fence().onRaised(this::fenced);
    node.start();
    machine.timers().every(Admission.SWEEP_NANOS, admission::sweep);
    effects.start(machine.timers());
    rollbacks.start(machine.timers(), listener::failed, this::learnerIsAhead);
    indexShares.start(machine.timers());
    health.start(machine.timers());
    lag.start(machine.timers());
    if (config.timing().initialElectionTickAdvance()) {
      new FirstElection(
              raft,
              membership(),
              dependencies.peers(),
              machine.applier()::appliedIndex,
              config.timing().electionTicks())
          .start(machine.timers(), storage.bootstrap());
    }
    Runnable known =
        () -> {
          // At once, so that a copy from before this start is found however soon the member ends.
          var _ = machine.timers().after(0, rollbacks::report);
          published.run();
        };
    Publisher publisher =
        new Publisher(config, membership().self(), machine.proposer(), machine.timers(), known);
    afterInstall = () -> machine.timers().after(0, publisher::publish);
    publisher.publish();
  }

  /// A leader has every committed entry, so the learner's history is another one. It keeps its
  /// data, which may be the only copy of what the voters have lost.
  private void learnerIsAhead(long id) {
    if (raft.view().isLeader()) {
      alarm.accuse(id, false);
    }
  }

  /// The rest of the old cluster may still be a quorum, so the member must refuse by itself.
  private void fenced(Fence.Mark proof) {
    watermarksWakeup.run();
    if (proof.kind() == Fence.Kind.REMOVED) {
      // The request that has removed it may still wait for its response (CLUS-90).
      machine.proposer().refuseNew();
      listener.removed();
    } else {
      machine.stop();
      var cause = new MemberReplacedException(storage.fence().explain(proof));
      var _ = machine.timers().after(REPLACED_EXIT_NANOS, () -> listener.failed(cause));
    }
  }

  /// Takes the proof that this member was replaced or removed.
  public Fence fence() {
    return storage.fence();
  }

  /// Hands what other members have sent to raft. Any thread.
  ///
  /// Members that a forced cluster has left behind may still run, and have added others. Their
  /// logs have other entries where this one has their removal, so raft must not hear them, not even
  /// before the removal is applied (`LostDataTest`).
  ///
  /// @return how many were taken
  public int receive(List<Message> messages) {
    if (storage.fence().startedRemoved()) {
      // Its vote could give the others that were left behind a quorum.
      return 0;
    }
    if (forcedIndex == 0) {
      return raft.step(messages);
    }
    return machine.applier().appliedIndex() < forcedIndex
        ? 0
        : raft.step(
            messages.stream().filter(one -> membership().member(one.from()) != null).toList());
  }

  /// Passes the path and the handler of each request that members post to each other.
  public void addPeerRoutes(BiConsumer<String, PeerCalls.Handler> routes) {
    node.addPeerRoutes(routes);
    routes.accept(EffectCheck.PATH, effects::serve);
    routes.accept(RollbackCheck.PATH, rollbacks::serve);
    routes.accept(ReplicaAlarm.PATH, alarm.route(listener::failed));
    health.addPeerRoutes(routes);
    watchBacklog.serve(routes, admission.window()::report);
  }

  /// Builds the overload control for this member's calls. Call it once.
  ///
  /// @param prefixQuotas null without a quota file
  /// @param cachedStoreBytes see [ReadScheduler]
  public OverloadControl overloadControl(
      @Nullable PrefixQuotas prefixQuotas,
      BigReads.Limits readLimits,
      long cachedStoreBytes,
      Executor readThreads) {
    BigReads bigReads =
        new BigReads(readLimits, admission.largeReads(), admission.listThreads(), readThreads);
    ReadScheduler reads = new ReadScheduler(machine.state(), admission, cachedStoreBytes, bigReads);
    OverloadControl control =
        new OverloadControl(
            admission,
            machine.state(),
            health,
            prefixQuotas,
            reads,
            admission.sizes().maxRequestBytes(config.limits().maxRequestBytes()));
    health.afterEachCheck(
        () -> {
          if (health.hasShedForAPeriod()) {
            control.endShedCalls();
          }
        });
    return control;
  }

  public Admission admission() {
    return admission;
  }

  /// Asks the running members whether this one has lost entries that it had acknowledged.
  public CompletableFuture<Optional<LostEntries>> findLostEntries() {
    return rollbacks.ask(config.cluster().autoJoin().enabled() ? listedPeerUrls() : List.of());
  }

  private List<String> listedPeerUrls() {
    return config.cluster().initialMembers().entrySet().stream()
        .filter(listed -> !listed.getKey().equals(config.identity().name()))
        .map(listed -> listed.getValue().getFirst().toString())
        .toList();
  }

  /// Returns the totals of the periodic tasks, for metrics.
  public TaskCounters counters() {
    return new TaskCounters(
        effects::comparedTotal,
        effects::differencesTotal,
        node::transfersTotal,
        node::expiredLeasesTotal,
        lag::nanos);
  }

  public CoreNode node() {
    return node;
  }

  /// The consensus half of the core.
  public RaftLoop raft() {
    return raft;
  }

  /// The half that applies the log and accepts proposals and reads.
  public StateMachine machine() {
    return machine;
  }

  /// Tells which members can serve.
  public MemberHealth health() {
    return health;
  }

  /// Reacts to a backend that has become full or has free space again. Any thread.
  public void spaceChanged() {
    machine.space().poll();
    health.refresh();
  }

  private ClusterMembership membership() {
    return machine.membership();
  }

  /// Refuses clients from now on, and those that wait, and ends long work. Any thread.
  public void stop() {
    machine.stop();
    storage.install().cutOff();
  }

  /// Makes durable what can be and lets go of the storage. Only when no agent is driven any more.
  @Override
  public void close() {
    var _ = storage.fence().save();
    var _ = storage.watermarks().save();
    node.close();
  }
}
