package dev.etcdj.server.member.core;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.raft.RaftConfig;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.trace.TraceSink;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.agent.Agent;
import dev.etcdj.server.agent.ChainedAgent;
import dev.etcdj.server.agent.FunctionAgent;
import dev.etcdj.server.agent.Wakeup;
import dev.etcdj.server.api.pipeline.BigReads;
import dev.etcdj.server.api.pipeline.ServiceContext;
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
import dev.etcdj.server.consensus.peer.MemberCalls;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.peer.PeerServer;
import dev.etcdj.server.consensus.peer.PeerTransport;
import dev.etcdj.server.consensus.raftnode.LogCompactor;
import dev.etcdj.server.consensus.raftnode.RaftLoop;
import dev.etcdj.server.consensus.raftnode.ReadyPump;
import dev.etcdj.server.consensus.raftnode.WalLog;
import dev.etcdj.server.consensus.read.ReadLeases;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.snapshot.StoreInstaller;
import dev.etcdj.server.membership.MemberReplacedException;
import dev.etcdj.server.statemachine.apply.ApplyLoop;
import dev.etcdj.server.statemachine.apply.ApplyTask;
import dev.etcdj.server.statemachine.apply.SnapshotInstaller;
import dev.etcdj.server.statemachine.state.ClusterMembership;
import dev.etcdj.server.statemachine.state.LeaseStore;
import dev.etcdj.server.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.server.statemachine.wire.ResponseHeaders;
import dev.etcdj.wal.WalWriter;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;

/// A member without ports and threads: Raft, the WAL, the state machine and the periodic tasks.
///
/// The owner drives the [#agents] and then calls [#start]. To shut down, it calls [#stop], stops
/// driving the agents, and calls [#close].
///
/// The core connects its own parts to the outside, in [#addPeerRoutes] and [#serviceContext].
/// The classes that serve requests receive those parts and never see the core.
public final class MemberCore implements AutoCloseable {
  /// In this time a replaced member applies the rest of its WAL, so that its store can be saved.
  private static final long REPLACED_EXIT_NANOS = 1_000_000_000L;

  private final ServerConfig config;
  private final Limits limits;
  private final MemberStorage storage;
  private final Wakeups wakeups;
  private final Seams seams;
  private final CoreListener listener;
  private final long tickNanos;
  private final long electionNanos;

  /// Last of the entries by which `--force-new-cluster` has removed the others, else 0.
  private final long forcedIndex;

  private final WatchHub watches;
  private final CoreDirectory directory;
  private final WalWriter walWriter;
  private final CoreRaftEvents events;
  private final RaftLoop raft;
  private final StateMachine machine;
  private volatile Runnable afterInstall = () -> {};
  private final ClusterWatchBacklog watchBacklog;
  private final Admission admission;
  private final MemberHealth health;
  private final LeaseTasks leaseTasks;
  private final EffectCheck effects;
  private final RollbackCheck rollbacks;
  private final IndexShares indexShares;
  private final ReplicaAlarm alarm;
  private final ReplicaLag lag;

  /// What a core takes from outside instead of from the JVM.
  ///
  /// @param nanoClock monotonic
  /// @param randomInt a number from 0 to below its argument
  /// @param peers sends to other members, who are told of it through [#start]
  /// @param calls what is asked of other members beside raft
  public record Seams(
      LongSupplier nanoClock,
      IntUnaryOperator randomInt,
      TraceSink trace,
      PeerTransport peers,
      PeerCalls calls) {}

  /// An agent and what wakes it.
  public record Driven(Agent agent, Wakeup wakeup) {}

  /// @param storage its backend wakes `wakeups.backend()`
  public MemberCore(
      ServerConfig config,
      Limits limits,
      MemberStorage storage,
      Wakeups wakeups,
      Seams seams,
      CoreListener listener) {
    this.config = config;
    this.limits = limits;
    this.storage = storage;
    this.wakeups = wakeups;
    this.seams = seams;
    this.listener = listener;
    this.electionNanos = config.timing().electionNanos();
    this.tickNanos = config.timing().heartbeatNanos();
    this.forcedIndex = config.cluster().forceNew() ? storage.log().memory().lastIndex() : 0;
    long self = storage.log().metadata().nodeId();
    LongSupplier clock = seams.nanoClock();

    this.watches = new WatchHub(watchOptions(), clock, seams.randomInt(), wakeups.watch());
    this.directory = new CoreDirectory(seams.peers(), this::membership, this::health, listener);
    SlowSyncs syncs =
        new SlowSyncs(
            config.timing().leaderFsyncLimitNanos(), listener.walMetrics(), clock.getAsLong());
    this.walWriter =
        new WalWriter(
            storage.log().wal(), limits.queues().wal(), wakeups.wal(), syncs, listener::failed);
    this.events = new CoreRaftEvents(seams.trace(), this::machine, this::leaseTasks, this::health);
    this.raft = raftLoop(self);
    this.machine =
        new StateMachine(
            config,
            limits,
            new StateMachine.Identity(
                self, storage.log().metadata().clusterId(), seams.randomInt()),
            new StateMachine.Storage(
                storage.backend(),
                DataDir.of(config.storage()).db(),
                this::openKv,
                state -> announcing(new StoreInstaller(storage.install(), state, watches)),
                new DiskOfLog(storage.log().wal().preparer(), wakeups.segments())),
            new StateMachine.Others(raft, directory, seams.peers()::activeSince),
            new StateMachine.Drive(clock, wakeups.apply(), wakeups.timers()),
            listener);
    watches.attach(machine.state().kv());
    this.watchBacklog = new ClusterWatchBacklog(membership(), seams.calls(), clock);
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
                machine.proposer()::applyNanosPerEntry, watches::revision, watchBacklog::report),
            new Admission.Clock(clock, machine.timers()::after));
    int priority = config.timing().leaderPriority();
    MemberCalls calls = new MemberCalls(membership(), seams.calls());
    this.health =
        new MemberHealth(
            new LocalFaults(
                machine.space(),
                raft,
                syncs,
                machine.applier()::appliedIndex,
                applyLoop()::isInstalling,
                electionNanos,
                clock),
            new MemberHealth.Self(
                priority,
                config.features().has(Feature.LEASE_CHECKPOINT),
                () -> stores.alarms().isActive(self, AlarmType.CORRUPT)),
            raft,
            calls,
            seams.peers()::activeSince,
            clock);
    health.afterEachCheck(new DiskHandOver(health, raft, clock)::look);
    health.afterEachCheck(
        priority == MemberHealth.TIE_BREAKER
            ? new TieBreaker(health, raft, clock)::look
            : new LeaderPriority(priority, health, raft, clock)::look);
    this.lag = new ReplicaLag(membership(), machine.reads(), clock);
    this.alarm = new ReplicaAlarm(calls, new CorruptAlarm(machine.proposer()));

    // What only a leader does, or a member that lives.
    this.leaseTasks = new LeaseTasks(config, raft, machine, seams.calls(), health.peers(), clock);
    this.effects =
        new EffectCheck(
            applyLoop(),
            machine.applier().effects(),
            raft,
            membership(),
            machine.state().alarms(),
            seams.calls(),
            clock,
            alarm);
    this.rollbacks =
        new RollbackCheck(
            membership(),
            // Who forces a new cluster accepts that entries are lost.
            config.cluster().forceNew() ? Long.MAX_VALUE : storage.log().memory().lastIndex(),
            machine.applier()::appliedIndex,
            storage.watermarks(),
            wakeups.watermarks(),
            seams.calls(),
            clock);
    this.indexShares = new IndexShares(machine.space().index(), membership(), health.peers());
  }

  private WatchHub.Options watchOptions() {
    return new WatchHub.Options(
        limits.watch().cacheBytes(),
        limits.watch().ringRevisions(),
        config.limits().maxRequestBytes() + (512 << 10),
        config.timing().watchProgressNotifyNanos(),
        1_000,
        limits.watch().largeRevisionBytes(),
        limits.watch().maxWholeBytes());
  }

  private KvStore openKv(LeaseStore leases) {
    return KvStore.open(
        storage.backend(),
        leases,
        listener.events(watches),
        new KvStore.Options(
            config.compaction().batchLimit(),
            config.compaction().sleepNanos(),
            seams.nanoClock(),
            wakeups.compaction(),
            listener.storeMetrics(),
            limits.index().mostBytes(),
            limits.requests().resultBytes()));
  }

  private RaftLoop raftLoop(long self) {
    MemberLog opened = storage.log();
    Limits.Log logLimits = limits.raft().log();
    WalLog log =
        new WalLog(
            opened.memory(),
            opened.wal().reader(),
            opened.compactedIndex(),
            opened.applied(),
            Math.min(limits.raft().messageBytes(), logLimits.memoryBytes() / 4));
    RawNode node = new RawNode(raftConfig(self, log));
    ReadyPump pump =
        new ReadyPump(self, log, walWriter::submit, walWriter::flush, this::apply, seams.peers());
    StoreCheckpoint checkpointer =
        new StoreCheckpoint(
            this::applyLoop,
            storage.backend(),
            storage.install(),
            this::membership,
            listener,
            seams.nanoClock());
    LogCompactor logCompactor =
        new LogCompactor(
            node,
            log,
            new LogCompactor.Storage(
                checkpointer,
                storage.backend()::sizeInUseBytes,
                walWriter::release,
                walWriter::retain),
            new LogCompactor.Limits(
                config.storage().snapshotCount(),
                logLimits.checkpointBytes(),
                config.storage().snapshotCatchupEntries(),
                logLimits.compactionInterval(),
                logLimits.memoryBytes()),
            opened.appliedChanges());
    return new RaftLoop(
        node,
        pump,
        logCompactor,
        events,
        new RaftLoop.Ticks(seams.nanoClock(), tickNanos, config.timing().electionTicks()),
        wakeups.raft(),
        wakeups.raft()::invoke,
        new RaftLoop.Capacity(limits.queues().raft(), limits.queues().proposalBytes()));
  }

  private RaftConfig raftConfig(long self, WalLog log) {
    boolean breaksTies = config.timing().leaderPriority() == MemberHealth.TIE_BREAKER;
    return RaftConfig.builder(self, log, new RaftpbConfChangeCodec(), seams.randomInt())
        .applied(storage.log().applied())
        .trace(seams.trace())
        .timing(config.timing().electionTicks(), 1)
        .maxSizePerMessage(limits.raft().messageBytes())
        .maxInflight(limits.raft().inflightMessages(), limits.raft().inflightBytes())
        .preVote(config.timing().preVote())
        .candidacy(
            new RaftConfig.Candidacy(
                config.cluster().replica(), id -> breaksTies && health().isPreferred(id)))
        .lease(ReadLeases.of(config.timing(), seams.nanoClock(), storage.bootstrap() != null))
        .build();
  }

  private boolean apply(ApplyTask task) {
    return applyLoop().offer(task);
  }

  /// Everything that has to be driven, in the order in which it is to be started.
  public List<Driven> agents() {
    var preparer = storage.log().wal().preparer();
    preparer.wakeWith(wakeups.segments());
    var reader = storage.log().wal().reader();
    reader.wakeWith(wakeups.walRead());
    return List.of(
        new Driven(
            new FunctionAgent(
                "backend",
                listener.commits(storage.backend()::doWork),
                storage.backend()::nanosUntilDue),
            wakeups.backend()),
        new Driven(
            new FunctionAgent(
                "compaction",
                () -> machine.state().kv().doWork(),
                () -> machine.state().kv().nanosUntilDue()),
            wakeups.compaction()),
        new Driven(
            new FunctionAgent("watch-sync", watches::doWork, watches::nanosUntilDue),
            wakeups.watch()),
        new Driven(
            new ChainedAgent(
                new FunctionAgent("wal-sync", walWriter::doWork, MemberCore::never),
                walWriter::isLightlyLoaded,
                List.of(wakeups.raft(), wakeups.apply())),
            wakeups.wal()),
        new Driven(
            new FunctionAgent("wal-read", reader::doWork, MemberCore::never), wakeups.walRead()),
        new Driven(
            new FunctionAgent("wal-segments", preparer::doWork, MemberCore::never),
            wakeups.segments()),
        new Driven(
            new FunctionAgent("watermarks", this::saveMarks, MemberCore::never),
            wakeups.watermarks()),
        new Driven(applyLoop(), wakeups.apply()),
        new Driven(machine.timers(), wakeups.timers()),
        new Driven(raft, wakeups.raft()));
  }

  private boolean saveMarks() {
    return storage.fence().save() || storage.watermarks().save();
  }

  private static long never() {
    return Long.MAX_VALUE;
  }

  /// Begins to talk to the other members and tells them of this one.
  ///
  /// @param published runs once the cluster knows this member, so that clients may come; on the
  ///     apply loop, must not block
  public void start(Runnable published) {
    storage.fence().onRaised(this::fenced);
    directory.open();
    machine.start();
    machine.timers().every(Admission.SWEEP_NANOS, admission::sweep);
    leaseTasks.start(machine.timers());
    effects.start(machine.timers());
    rollbacks.start(machine.timers(), listener::failed, this::learnerIsAhead);
    indexShares.start(machine.timers());
    health.start(machine.timers());
    lag.start(machine.timers());
    if (config.timing().initialElectionTickAdvance()) {
      new FirstElection(
              raft,
              membership(),
              seams.peers(),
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
    wakeups.watermarks().run();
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

  private SnapshotInstaller announcing(StoreInstaller installer) {
    return snapshot -> {
      boolean installed = installer.install(snapshot);
      afterInstall.run();
      return installed;
    };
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
  public void addPeerRoutes(BiConsumer<String, PeerServer.Answering> routes) {
    leaseTasks.addPeerRoutes(routes);
    routes.accept(EffectCheck.PATH, effects::serve);
    routes.accept(RollbackCheck.PATH, rollbacks::serve);
    routes.accept(ReplicaAlarm.PATH, alarm.route(listener::failed));
    health.addPeerRoutes(routes);
    watchBacklog.serve(routes, admission.window()::report);
  }

  /// Combines this core's parts with `outside` into the context of the client services.
  public ServiceContext serviceContext(ServiceParts outside) {
    ClusterMembership membership = machine.membership();
    return new ServiceContext(
        outside.limits(),
        new ServiceContext.State(
            machine.state(),
            membership,
            machine.applier(),
            machine.space(),
            outside.defragmentation(),
            health),
        new ServiceContext.Consensus(
            raft, machine.proposer(), machine.reads(), machine.ids(), outside.changes()),
        leaseTasks.renewals,
        watches,
        machine.timers(),
        new ResponseHeaders(
            membership.clusterId(), membership.self(), machine.applier()::headerTerm),
        new BigReads(
            outside.bigReadLimits(),
            admission.largeReads(),
            admission.listThreads(),
            outside.bigReadThreads()),
        admission,
        outside.snapshots(),
        outside.watchTimes());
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
        events::transfers,
        leaseTasks.expirer::expiredTotal,
        lag::nanos);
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
    machine.space().look();
    health.refresh();
  }

  // The next three are for parts that are built before the state machine and call it later.

  private ApplyLoop applyLoop() {
    return machine.applyLoop();
  }

  private LeaseTasks leaseTasks() {
    return leaseTasks;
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
    watches.close();
    var _ = storage.fence().save();
    var _ = storage.watermarks().save();
    walWriter.close();
    machine.state().kv().close();
    storage.backend().close();
  }
}
