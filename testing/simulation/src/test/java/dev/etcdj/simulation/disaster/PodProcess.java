package dev.etcdj.simulation.disaster;

import static dev.etcdj.simulation.disaster.PodWorld.MILLI;

import dev.etcdj.core.agent.Agent;
import dev.etcdj.core.agent.Wakeup;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.membership.MemberReplacedException;
import dev.etcdj.core.node.CoreNode;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.node.Wakeups;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.raft.check.LostEntries;
import dev.etcdj.raft.trace.TraceSink;
import dev.etcdj.server.autojoin.AutoJoin;
import dev.etcdj.server.autojoin.AutoJoinStart;
import dev.etcdj.server.autojoin.JoinBackup;
import dev.etcdj.server.autojoin.JoinContext;
import dev.etcdj.server.autojoin.JoinMessages;
import dev.etcdj.server.autojoin.StartPlan;
import dev.etcdj.server.backup.archive.BackupRevisions;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.durable.SecondClusterCheck;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.simulation.check.Broken;
import dev.etcdj.simulation.disk.Disk;
import dev.etcdj.simulation.world.Timeline;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/// One process of a pod. It runs the product's `AutoJoinStart`, and then its `MemberCore`,
/// `AutoJoin` and `BackupUploader`, in the order in which `RunningMember` does.
final class PodProcess implements AutoJoin.Host {
  static final WalConfig WAL = new WalConfig(16_384, false, 2);

  /// Unwinds a call that was blocked when its process ended.
  static final class Ended extends Error {
    private static final long serialVersionUID = 1L;

    Ended() {
      super("the process has ended", null, false, false);
    }
  }

  final Pod pod;
  final PodWorld world;
  final SplittableRandom random;
  final long startNanos;
  final Map<String, PeerCalls.Handler> routes = new HashMap<>();

  // Null until the storage is open.
  Volume.Data data;
  MemberCore core;
  ProcessBackup backup;

  /// Whether it talks Raft.
  boolean isStarted;

  // What the checks have seen of it.
  long checkedRevision;
  long checkedTerm;

  private final JoinContext context;
  private AutoJoin autoJoin;
  private boolean mayServe;
  private boolean published;
  private boolean isBackupChecked;
  private boolean isStopping;
  private boolean hasAgents = true;

  PodProcess(Pod pod) {
    this.pod = pod;
    this.world = pod.world;
    this.random = pod.random;
    this.startNanos = world.time.now();
    Share share = pod.settings.share();
    this.context =
        new JoinContext(
            new AutoJoinFiles(new MountedFiles(this), Volume.DIR.root()),
            this::readSize,
            share == null ? JoinBackup.NONE : new FoundingBackup(this, share),
            this::execute,
            advice -> world.operator.read(pod, advice));
  }

  boolean isAlive() {
    return pod.process == this;
  }

  private boolean isDriven() {
    return hasAgents && isAlive();
  }

  void requireAlive() {
    if (!isAlive()) {
      throw new Ended();
    }
  }

  /// Runs `task` later, unless the process has ended by then.
  Timeline.Moment after(long nanos, Runnable task) {
    return world.time.after(nanos, () -> unlessEnded(task));
  }

  private void unlessEnded(Runnable task) {
    try {
      if (isAlive()) {
        task.run();
      }
    } catch (Ended _) {
      // Its thread has ended with the process.
    }
  }

  /// Stands for a new thread.
  void execute(Runnable task) {
    after(random.nextLong(MILLI), task);
  }

  /// Blocks the caller, and lets everything else go on.
  void runUntil(BooleanSupplier done) {
    while (isAlive() && !done.getAsBoolean()) {
      world.step();
    }
    requireAlive();
  }

  void sleep(long nanos) {
    boolean[] isOver = {false};
    world.time.after(nanos, () -> isOver[0] = true);
    runUntil(() -> isOver[0]);
  }

  private void readSize(IntConsumer result) {
    int size = world.hasSizeUrl ? world.readSize() : pod.settings.listed();
    after(world.network.delayNanos(), () -> result.accept(size));
  }

  void start() {
    if (!world.hasAutoJoin) {
      unlessEnded(this::startPlain);
      return;
    }
    Wakeup wakeup = new Wakeup();
    Timers timers = new Timers(world.time::now, wakeup);
    AutoJoinStart start =
        new AutoJoinStart(pod.config, context, world.network.calls(this), timers, random::nextLong);
    CompletableFuture<StartPlan> plan = start.run();
    if (plan.isDone()) {
      unlessEnded(() -> open(plan.join()));
      return;
    }
    routes.put(JoinMessages.STATUS_PATH, start::serveStatus);
    drive(timers, wakeup);
    var _ = plan.whenComplete((_, _) -> after(0, () -> decided(plan.join())));
  }

  /// As `MemberStorage` and `RemoteCluster` do without auto-join.
  private void startPlain() {
    mayServe = true;
    if (pod.data() != null || pod.added != null) {
      open(new StartPlan(pod.config.withCluster(pod.config.cluster().existing()), pod.added));
      return;
    }
    try {
      SecondClusterCheck.requireNothingSetAside(pod.config, pod.volume.files);
      InitialCluster listed = InitialCluster.of(pod.config);
      Pod peer = world.wanted().stream().filter(Pod::runs).findFirst().orElse(null);
      if (peer != null) {
        SecondClusterCheck.requireNoPartRuns(listed, peer.membership().members());
      }
      boolean isBegun = peer != null && peer.data().clusterId == listed.clusterId();
      if (!isBegun && BackupRevisions.hasWrites(pod.settings.share().open(this))) {
        throw SecondClusterCheck.besideBackup();
      }
      open(new StartPlan(pod.config, listed));
    } catch (StartException | IOException refused) {
      world.happened("second clusters refused", pod);
      pod.stop();
    }
  }

  private void decided(StartPlan plan) {
    routes.clear();
    // A crash or a mount in this time comes between the decision and the WAL.
    after(random.nextLong(300 * MILLI), () -> open(plan));
    world.onDecision.accept(pod);
  }

  private void open(StartPlan plan) {
    Volume volume = pod.volume;
    boolean isNew = !Wal.exists(volume.files, Volume.DIR.wal());
    InitialCluster created = isNew ? plan.cluster() : null;
    data = volume.data();
    if (data == null) {
      data = volume.add(new Volume.Data(new Disk(random.split()), world.writes.empty));
    }
    Wakeups wakeups = new Wakeups();
    MemoryBackend backend = data.disk.open(BackendOptions.of(world.time::now, wakeups.backend()));
    SnapshotInstall install = new SnapshotInstall(backend, data.disk.snapshots(), backend::doWork);
    MemberStorage storage;
    try {
      storage =
          MemberStorage.open(
              plan.config(),
              created,
              volume.files,
              WAL,
              1 << 20,
              backend,
              install,
              this::raise,
              InitialCluster::of);
    } catch (StartException refused) {
      if (refused.getMessage().contains("was replaced")) {
        exitAsReplaced();
        return;
      }
      throw new Broken("a member restarts on what its disk holds", refused);
    }
    data.clusterId = storage.log().metadata().clusterId();
    data.memberId = storage.log().metadata().nodeId();
    data.hasEntries = storage.log().memory().lastIndex() > 0;
    world.fences.exists(data);
    if (isNew) {
      world.checks.created(pod, data, plan.config().cluster().state() == ClusterConfig.State.NEW);
    }
    assemble(plan, storage, wakeups);
    var _ =
        core.findLostEntries()
            .thenAccept(lost -> after(0, () -> lost.ifPresentOrElse(this::failed, this::run)));
  }

  private long raise(long known, long clusterId) {
    Share share = pod.settings.share();
    // The store may fail, and the process may end, at any time during the calls.
    world.checks.recoversQuorum(pod);
    long revision =
        share == null
            ? RecoveryRevision.above(known, pod.clock.millis())
            : BackupRevisions.raise(share.open(this), known, clusterId, pod.clock);
    world.checks.recovered();
    world.fences.tookOver(revision);
    world.fences.recovered(data);
    return revision;
  }

  private void assemble(StartPlan plan, MemberStorage storage, Wakeups wakeups) {
    CoreNode.Dependencies seams =
        new CoreNode.Dependencies(
            world.time::now,
            random.split()::nextInt,
            TraceSink.NONE,
            world.network.transport(this),
            world.network.calls(this));
    RemovalListener listener = new RemovalListener(this::removed, this::failed);
    core = new MemberCore(plan.config(), world.limits, storage, wakeups, seams, listener);
    StateMachine machine = core.machine();
    AutoJoin.Parts parts =
        new AutoJoin.Parts(
            core.raft(),
            machine.membership(),
            machine.proposer(),
            machine.applier()::appliedTerm,
            seams.peers()::activeSince,
            seams.calls(),
            machine.timers(),
            seams.nanoClock(),
            machine.state()::revision);
    core.addPeerRoutes(routes::put);
    if (world.hasAutoJoin) {
      autoJoin = new AutoJoin(pod.config, parts, context, !data.hasEntries, this);
      autoJoin.addPeerRoutes(routes::put);
    }
    if (pod.settings.share() != null) {
      backup = new ProcessBackup(this, storage.log());
      backup.uploader.onlyWhile(() -> autoJoin == null || autoJoin.isUnopposed());
    }
    world.checks.stepped(this);
  }

  private void run() {
    isStarted = true;
    core.agents().forEach(driven -> drive(driven.agent(), driven.wakeup()));
    core.start(() -> execute(this::published));
    core.fence().onRaised(proof -> world.fences.raised(this, proof));
    if (autoJoin != null) {
      autoJoin.start();
    }
    isBackupChecked = backup == null;
    if (backup != null) {
      backup.start(this::backupChecked);
    }
  }

  private void backupChecked() {
    isBackupChecked = true;
    world.checks.write(pod);
  }

  private void drive(Agent agent, Wakeup wakeup) {
    AgentSchedule schedule = new AgentSchedule(agent);
    wakeup.connect(schedule::wake);
    schedule.wake();
  }

  /// Stands for the thread of one agent.
  private final class AgentSchedule implements Runnable {
    private final Agent agent;
    private Timeline.Moment next;
    private long nextAt = Long.MAX_VALUE;

    AgentSchedule(Agent agent) {
      this.agent = agent;
    }

    void wake() {
      schedule(0);
    }

    private void schedule(long dueNanos) {
      long delay = dueNanos + 1 + (random.nextInt() & 0xfffff);
      if (world.time.now() + delay < nextAt) {
        if (next != null) {
          next.cancel();
        }
        nextAt = world.time.now() + delay;
        next = world.time.after(delay, this);
      }
    }

    @Override
    public void run() {
      // The loop finds the work for which the agent wakes itself.
      nextAt = 0;
      while (isDriven() && doWork()) {
        if (core != null && isAlive()) {
          world.checks.stepped(PodProcess.this);
        }
      }
      nextAt = Long.MAX_VALUE;
      long due = isDriven() ? agent.nanosUntilDue() : Long.MAX_VALUE;
      if (due != Long.MAX_VALUE) {
        schedule(due);
      }
    }

    private boolean doWork() {
      try {
        return agent.doWork();
      } catch (LostEntries lost) {
        failed(lost);
        return false;
      }
    }
  }

  /// This member has learned that the cluster removed it.
  private void removed() {
    world.checks.removed(pod, data);
    after(1_000 * MILLI, autoJoin == null ? this::exitAsRemoved : autoJoin::removed);
  }

  private void exitAsRemoved() {
    world.happened("members fenced by a peer", pod);
    world.fences.exited(data);
    pod.stop();
  }

  private void exitAsReplaced() {
    world.fences.exitedAsReplaced(pod, data);
    world.operator.readReplaced(pod, data);
    pod.exited();
  }

  private void failed(Throwable cause) {
    if (cause instanceof MemberReplacedException) {
      exitAsReplaced();
      return;
    }
    if (!(cause instanceof LostEntries)) {
      throw world.fail(cause);
    }
    world.checks.foundRollback(pod, data);
    world.operator.readRollback(pod, data);
    pod.exited();
  }

  private void published() {
    published = true;
    world.checks.write(pod);
  }

  @Override
  public void mayServe() {
    mayServe = true;
    world.checks.write(pod);
  }

  boolean serves() {
    return mayServe && published && isBackupChecked && !isStopping;
  }

  @Override
  public void fail(RuntimeException cause) {
    throw world.fail(cause);
  }

  @Override
  public void restart(String reason) {
    world.note(pod + " restarts: " + reason);
    execute(this::stop);
  }

  void terminate() {
    if (!isStarted) {
      pod.exited();
      return;
    }
    if (autoJoin == null) {
      execute(this::stop);
      return;
    }
    autoJoin.isUnwanted(
        unwanted -> {
          if (!unwanted) {
            stop();
          }
        });
  }

  private void stop() {
    if (isStopping) {
      return;
    }
    isStopping = true;
    flushBackup();
    requireAlive();
    // The agents have ended before `close`, which may wait for the object store.
    hasAgents = false;
    isStarted = false;
    routes.clear();
    if (autoJoin != null) {
      autoJoin.close();
    }
    pod.exited();
  }

  void flushBackup() {
    if (backup != null && isStarted) {
      unlessEnded(backup::flush);
    }
  }
}
