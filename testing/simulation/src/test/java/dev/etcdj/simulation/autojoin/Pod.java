package dev.etcdj.simulation.autojoin;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.raft.trace.TraceSink;
import dev.etcdj.server.autojoin.AutoJoin;
import dev.etcdj.server.autojoin.AutoJoinFiles;
import dev.etcdj.server.autojoin.AutoJoinStart;
import dev.etcdj.server.autojoin.JoinBackup;
import dev.etcdj.server.autojoin.JoinContext;
import dev.etcdj.server.autojoin.JoinMessages;
import dev.etcdj.server.autojoin.OperatorRequest;
import dev.etcdj.server.autojoin.StartPlan;
import dev.etcdj.server.autojoin.WantedSize;
import dev.etcdj.server.cluster.peer.PeerServer;
import dev.etcdj.server.cluster.propose.Timers;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.server.member.replica.Replica;
import dev.etcdj.server.member.replica.StateMachine;
import dev.etcdj.server.member.replica.Wakeups;
import dev.etcdj.server.membership.Membership;
import dev.etcdj.server.statemachine.agent.Agent;
import dev.etcdj.server.statemachine.agent.Wakeup;
import dev.etcdj.simulation.check.Broken;
import dev.etcdj.simulation.disk.Disk;
import dev.etcdj.simulation.world.Timeline;
import dev.etcdj.wal.WalConfig;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// One position of the StatefulSet: a volume, and a process that restarts until the pod is deleted.
/// The process runs the product's `AutoJoinStart` while the volume is empty, and otherwise its
// `Replica`
/// and `AutoJoin`.
final class Pod implements AutoJoin.Host {
  private static final long MILLI = 1_000_000L;
  private static final WalConfig WAL = new WalConfig(16_384, false, 2);

  /// A data directory with a WAL.
  static final class Volume {
    final Disk disk;
    final long clusterId;
    final long memberId;
    boolean hasEntries;

    /// The cluster has removed its member, whether or not the volume records that.
    boolean removed;

    Volume(Disk disk, InitialCluster cluster) {
      this.disk = disk;
      this.clusterId = cluster.clusterId();
      this.memberId = cluster.self();
    }
  }

  final int index;
  final Map<String, PeerServer.Answering> routes = new HashMap<>();
  private final JoinWorld world;
  private final SplittableRandom random;

  /// Null while empty.
  Volume volume;

  /// Null unless the process runs with data.
  Replica replica;

  /// Counts the processes, so that nothing of an earlier one runs.
  int life;

  boolean exists;
  private Disk disk;
  private ServerConfig config;
  private AutoJoin autoJoin;
  private boolean terminating;
  private boolean mayServe;
  private boolean published;

  Pod(JoinWorld world, int index, SplittableRandom random) {
    this.world = world;
    this.index = index;
    this.random = random;
    this.disk = new Disk(random.split());
  }

  static String url(int index) {
    return "http://m" + index + ":2380";
  }

  /// Creates the pod, or replaces it, with a list of `listed` members.
  void create(int listed) {
    String members =
        IntStream.range(0, listed)
            .mapToObj(i -> "m" + i + "=" + url(i))
            .collect(Collectors.joining(","));
    try {
      config =
          ServerConfig.builder()
              .identity(c -> c.name("m" + index).advertisePeerUrls(List.of(URI.create(url(index)))))
              .cluster(
                  c ->
                      c.initialMembers(members)
                          .maxLearners(world.maxLearners)
                          .autoJoin(join -> join.enabled(true).insecure(true)))
              .storage(c -> c.dataDir(Path.of("/sim")).snapshotCount(20).snapshotCatchupEntries(5))
              .build();
    } catch (ConfigException impossible) {
      throw new IllegalStateException(impossible);
    }
    exists = true;
    terminating = false;
    crash();
  }

  int listed() {
    return config.cluster().initialMembers().size();
  }

  /// Runs `task` later, unless the process has ended by then.
  Timeline.Moment after(long nanos, Runnable task) {
    int scheduledIn = life;
    return world.time.after(
        nanos,
        () -> {
          if (life == scheduledIn) {
            task.run();
          }
        });
  }

  private void end() {
    life++;
    routes.clear();
    replica = null;
    autoJoin = null;
    mayServe = false;
    published = false;
    disk.losePower();
  }

  void crash() {
    end();
    if (exists) {
      after(random.nextLong(1_500 * MILLI), this::start);
    }
  }

  void loseVolume() {
    volume = null;
    disk = new Disk(random.split());
    crash();
  }

  /// SIGTERM. The pod is deleted if the size excludes it, and otherwise restarts.
  void terminate() {
    terminating = index >= world.size;
    if (autoJoin == null) {
      crash();
    } else {
      autoJoin.isUnwanted(
          unwanted -> {
            if (!unwanted) {
              crash();
            }
          });
    }
  }

  void delete() {
    exists = false;
    end();
  }

  private WantedSize wantedSize() {
    return result -> {
      int size = world.hasSizeUrl ? world.readSize() : listed();
      after(world.network.delayNanos(), () -> result.accept(size));
    };
  }

  private AutoJoinFiles files() {
    return new AutoJoinFiles(disk.files(), config.storage().dataDir());
  }

  private JoinContext context() {
    return new JoinContext(
        files(),
        wantedSize(),
        JoinBackup.NONE,
        task -> after(MILLI, task),
        () -> Instant.ofEpochSecond(1_800_000_000L, world.time.now()),
        _ -> {});
  }

  private void start() {
    Wakeup wakeup = new Wakeup();
    Timers timers = new Timers(world.time::now, wakeup);
    AutoJoinStart start =
        new AutoJoinStart(config, context(), world.network.calls(this), timers, random::nextLong);
    var planned = start.run();
    if (planned.isDone()) {
      run(planned.join().config(), null);
      return;
    }
    routes.put(JoinMessages.STATUS_PATH, start::serveStatus);
    drive(timers, wakeup);
    var _ =
        planned.whenComplete(
            (_, _) -> {
              end();
              // A crash in this time comes between the decision and the WAL.
              after(random.nextLong(300 * MILLI), () -> carryOut(planned.join()));
              world.decided(this);
            });
  }

  private void carryOut(StartPlan plan) {
    ServerConfig decided = plan.config();
    InitialCluster cluster = plan.cluster();
    if (decided.cluster().state() == ClusterConfig.State.NEW) {
      world.checks.forms(this);
    }
    volume = new Volume(disk, cluster);
    world.checks.created(this);
    run(decided, cluster);
  }

  /// @param created null if the volume has a WAL
  private void run(ServerConfig settings, InitialCluster created) {
    Wakeups wakeups = new Wakeups();
    MemoryBackend backend = disk.open(BackendOptions.of(world.time::now, wakeups.backend()));
    SnapshotInstall install = new SnapshotInstall(backend, disk.snapshots(), backend::doWork);
    MemberStorage storage;
    try {
      storage = MemberStorage.open(settings, created, disk.files(), WAL, 1 << 20, backend, install);
    } catch (StartException refused) {
      throw new Broken("a member restarts on what its disk holds", refused);
    }
    boolean emptyLog = storage.log().memory().lastIndex() == 0;
    volume.hasEntries = !emptyLog;
    Replica.Seams seams =
        new Replica.Seams(
            world.time::now,
            world.time.now() / MILLI,
            random.split()::nextInt,
            TraceSink.NONE,
            world.network.transport(this),
            world.network.calls(this));
    replica =
        new Replica(
            settings, world.limits, storage, wakeups, seams, new RemovalListener(this::removed));
    StateMachine machine = replica.machine();
    autoJoin =
        new AutoJoin(
            config,
            new AutoJoin.Parts(
                replica.raft(),
                machine.membership(),
                machine.proposer(),
                machine.applier()::appliedTerm,
                seams.peers()::activeSince,
                seams.calls(),
                machine.timers(),
                seams.nanoClock(),
                machine.state()::revision),
            context(),
            emptyLog,
            this);
    replica.addPeerRoutes(routes::put);
    autoJoin.addPeerRoutes(routes::put);
    replica.agents().forEach(driven -> drive(driven.agent(), driven.wakeup()));
    replica.start(() -> published = true);
    autoJoin.start();
  }

  private void drive(Agent agent, Wakeup wakeup) {
    AgentSchedule schedule = new AgentSchedule(agent);
    wakeup.connect(schedule::wake);
    schedule.wake();
  }

  /// Stands for the thread of one agent.
  private final class AgentSchedule {
    private final Agent agent;
    private final int ofLife = life;
    private Timeline.Moment next;
    private long nextAt = Long.MAX_VALUE;

    AgentSchedule(Agent agent) {
      this.agent = agent;
    }

    void wake() {
      schedule(0);
    }

    private void schedule(long dueNanos) {
      long delay = dueNanos + 1 + random.nextLong(MILLI);
      if (life == ofLife && world.time.now() + delay < nextAt) {
        if (next != null) {
          next.cancel();
        }
        nextAt = world.time.now() + delay;
        next = after(delay, this::step);
      }
    }

    private void step() {
      nextAt = Long.MAX_VALUE;
      long due = agent.doWork() ? 0 : agent.nanosUntilDue();
      if (life == ofLife && replica != null) {
        world.checks.stepped(Pod.this);
      }
      if (due != Long.MAX_VALUE) {
        schedule(due);
      }
    }
  }

  /// This member has learned that the cluster removed it.
  void removed() {
    world.checks.removed(this);
    after(1_000 * MILLI, autoJoin::removed);
  }

  @Override
  public void mayServe() {
    mayServe = true;
  }

  void requestRecovery() {
    try {
      files().request(OperatorRequest.RECOVER_QUORUM, false);
    } catch (StartException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void fail(RuntimeException cause) {
    throw cause;
  }

  @Override
  public void restart(String reason) {
    after(
        MILLI,
        () -> {
          autoJoin.close();
          if (files().hasData()) {
            crash();
          } else {
            exists = !terminating;
            loseVolume();
          }
        });
  }

  boolean serves() {
    return mayServe && published;
  }

  Membership membership() {
    return replica.machine().membership();
  }

  boolean runsAs(long clusterId, long memberId) {
    return replica != null && volume.clusterId == clusterId && volume.memberId == memberId;
  }
}
