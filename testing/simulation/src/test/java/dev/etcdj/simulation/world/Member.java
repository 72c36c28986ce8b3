package dev.etcdj.simulation.world;

import dev.etcdj.core.agent.DrivenAgent;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.login.Credentials;
import dev.etcdj.core.node.CoreNode;
import dev.etcdj.core.node.NodeServices;
import dev.etcdj.core.node.StateMachine;
import dev.etcdj.core.node.Wakeups;
import dev.etcdj.core.pipeline.RequestObserver;
import dev.etcdj.core.pipeline.WatchSendTimer;
import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.core.statemachine.state.LeaseListener;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.mvcc.backend.BackendListener;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.BackendSpace;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.trace.TraceSink;
import dev.etcdj.server.admission.policy.BigReads;
import dev.etcdj.server.admission.policy.OverloadControl;
import dev.etcdj.server.api.service.Services;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.server.durable.snapshot.SnapshotTaker;
import dev.etcdj.server.member.assembly.MemberCore;
import dev.etcdj.server.member.assembly.MemberListener;
import dev.etcdj.simulation.check.Broken;
import dev.etcdj.simulation.disk.Disk;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/// One member: a disk that lasts, and a core for as long as it runs.
public final class Member {
  /// How long a leader that is told to end waits for another.
  private static final long TERMINATE_NANOS = 2_000_000_000L;

  private final World world;
  private final int number;
  private ServerConfig config;
  private final WalConfig walConfig;
  private final SplittableRandom random;
  private final LocalClock clock;

  private final InitialCluster cluster;
  private final long id;
  private final List<Driver> drivers = new ArrayList<>();
  private final Pace walPace;
  private final Pace backendPace;
  private final Pace applyPace;

  private Disk disk;
  private final Map<String, PeerCalls.Handler> peerRoutes = new HashMap<>();
  private MemberCore core;
  private Services services;
  private IdleStreams streams;
  private OpenCallCount calls;
  private long wallOriginMillis = 1_700_000_000_000L;
  private MemberStorage storage;
  private int life;
  private boolean serving;
  private long upSince;
  private long pausedUntil;
  private boolean mayFail;
  private boolean startedWithBacklog;
  private boolean left;
  private boolean crashDue;
  private Throwable failure;

  /// One of the first members.
  Member(World world, int number, SplittableRandom random) throws StartException {
    this(world, number, InitialCluster.of(Configs.of(world.scenario(), number)), random);
  }

  /// @param cluster as it is when the member starts for the first time
  Member(World world, int number, InitialCluster cluster, SplittableRandom random) {
    Scenario scenario = world.scenario();
    this.world = world;
    this.number = number;
    this.random = random;
    this.config = Configs.of(scenario, number);
    this.walConfig = new WalConfig(scenario.segmentBytes(), false, scenario.maxSegments());
    // Half of the clocks have the greatest drift, which tests the margin of lease reads.
    this.clock =
        new LocalClock(
            world.time(),
            random.nextLong(-(1L << 50), 1L << 50),
            1 + Math.clamp(4 * random.nextDouble() - 2, -1, 1) * scenario.clockSkew());
    this.disk = new Disk(random.split());
    this.cluster = cluster;
    this.id = cluster.self();
    this.walPace = new Pace(random.split(), scenario.slowDisk() ? 20_000 : 500, 100, 50);
    this.backendPace = new Pace(random.split(), scenario.slowDisk() ? 50_000 : 500, 2_000, 50);
    this.applyPace =
        scenario.slowApply()
            ? new Pace(random.split(), 30_000, 1_000, 20)
            : new Pace(random.split(), 40, 20, 100);
  }

  // ---- life -------------------------------------------------------------------------------------

  /// Starts the member on what its disk holds.
  void start() {
    if (world.dataLoss().keepsDown(this)) {
      return;
    }
    disk.heal();
    life++;
    failure = null;
    crashDue = false;
    mayFail = false;
    serving = false;
    pausedUntil = 0;
    upSince = world.time().now();
    world.trace().note("start", number, life, 0);
    if (world.scenario().leaseReads() == Scenario.LeaseReads.SOME) {
      config = Configs.of(world.scenario(), number, random.nextInt(3) > 0);
    }
    Wakeups wakeups = new Wakeups();
    try {
      storage = open(wakeups);
    } catch (StartException | RuntimeException refused) {
      if (world.dataLoss().isFoundBy(this, refused)) {
        return;
      }
      throw new Broken("a member restarts on what its disk holds", refused);
    }
    startedWithBacklog = storage.log().memory().firstIndex() > storage.log().applied() + 1;
    core =
        new MemberCore(
            config,
            world.scenario().newMemberLimits(),
            storage,
            wakeups,
            new CoreNode.Dependencies(
                clock,
                random.split()::nextInt,
                TraceSink.NONE,
                world.network().transport(this),
                world.network().calls(this)),
            new ListenerOfLife(life));
    core.addPeerRoutes(peerRoutes::put);
    world.checks().started(this);
    drivers.clear();
    for (DrivenAgent driven : core.agents()) {
      Driver driver = new Driver(this, driven.agent(), pace(driven.agent().name()));
      driven.wakeup().connect(driver::wake, driver::invoke);
      drivers.add(driver);
    }
    services = newServices();
    streams = null;
    calls = new OpenCallCount(core.admission().pool());
    boolean hasStreams = random.nextInt(4) == 0;
    int thisLife = life;
    core.start(
        () -> {
          serving = thisLife == life;
          world.trace().note("serves", number, life, 0);
          if (serving && hasStreams && !core.machine().membership().isPlainLearner()) {
            streams = new IdleStreams(this);
          }
        });
    drivers.forEach(Driver::wake);
  }

  /// Serves puts and streams, and leaves out what only other requests need.
  private Services newServices() {
    OverloadControl overload =
        core.overloadControl(
            null, new BigReads.Limits(10_000, 1 << 20, null), Long.MAX_VALUE, Runnable::run);
    NodeServices.Parts node = core.node().serviceParts();
    NodeServices.Options options =
        new NodeServices.Options(
            overload, new Credentials(null, null), null, RequestObserver.NONE, WatchSendTimer.NONE);
    return new Services(
        node,
        new NodeServices(node, options),
        overload,
        new Services.Administration(null, core.health(), null, null, null),
        new Services.Extensions(
            null, new InspectOperations(null, null, null, null, null, null, null, null), null));
  }

  /// The shortest TTL that this member proposes.
  public long minLeaseSeconds() {
    return LeaseStore.minTtlSeconds(config.timing().electionMillis());
  }

  public Services services() {
    return services;
  }

  public SnapshotTaker snapshotTaker() {
    return new SnapshotTaker(machine().applyLoop(), machine().state());
  }

  private MemberStorage open(Wakeups wakeups) throws StartException {
    boolean known = Wal.exists(disk.files(), Configs.walFolder(config));
    MemoryBackend backend =
        disk.open(
            BackendOptions.of(clock, wakeups.backend())
                .withCadence(
                    config.storage().backendBatchLimit(), config.storage().backendBatchNanos())
                .withListener(new BackendOfLife(life)));
    convertSometimes(backend);
    return MemberStorage.open(
        config,
        known ? null : cluster,
        disk.files(),
        walConfig,
        // Every second start loads only the entries that it must.
        life % 2 == 0 ? 0 : world.scenario().limits().raft().log().memoryBytes(),
        backend,
        new SnapshotInstall(backend, disk.snapshots(), () -> driveWhileInstalling(backend)));
  }

  /// A store begins in format 2, and every third start defragments it, which writes format 3. So a
  /// cluster has members of both formats.
  private void convertSometimes(MemoryBackend backend) {
    boolean wasCompressed = backend.logicalSizeBytes() > backend.sizeInUseBytes();
    if ((life + number) % 3 == 0) {
      backend.convertOnDefragmentation();
      backend.defragment();
    }
    if (wasCompressed) {
      world.stats().compressedStarts++;
    } else if (backend.logicalSizeBytes() > backend.sizeInUseBytes()) {
      world.stats().conversions++;
    }
  }

  /// The apply loop waits for the backend while it installs; a crash may come in between. On a full
  /// disk it would block the simulation's only thread, so the crash always comes then.
  private void driveWhileInstalling(MemoryBackend backend) {
    if (disk.isStoreFull() || (world.faultsAllowed() && random.nextInt(20) == 0)) {
      world.stats().cutInstalls++;
      crashDue = true;
      throw new CrashNow();
    }
    backend.doWork();
  }

  private Pace pace(String agent) {
    return switch (agent) {
      case "wal-sync" -> walPace;
      case "backend" -> backendPace;
      case "apply-loop" -> applyPace;
      case "timers", "compaction", "wal-read", "wal-segments", "watermarks" ->
          new Pace(random.split(), 1_000, 100, 100);
      default -> new Pace(random.split(), 60, 20, 200);
    };
  }

  /// The power fails.
  public void crash() {
    world.trace().note("crash", number, life, 0);
    end();
    disk.losePower();
  }

  /// The process is killed.
  public void kill() {
    world.trace().note("kill", number, life, 0);
    end();
    disk.loseProcess();
  }

  /// The process is told to end: a leader hands over first, and ends when another leads or after a
  /// while.
  void terminate() {
    core.health().stopping();
    if (!isLeader()) {
      shutDown();
      return;
    }
    int ofLife = life;
    Runnable end =
        () -> {
          if (isUp() && life == ofLife) {
            world.stats().handOvers += isLeader() ? 0 : 1;
            shutDown();
          }
        };
    var _ = core.raft().transferLeadership().thenAccept(_ -> world.time().after(1_000, end));
    world.time().after(TERMINATE_NANOS, end);
  }

  /// The process ends in the orderly way. On a failing disk it may report that it could not make
  /// everything durable (seed 20774).
  void shutDown() {
    world.trace().note("shut-down", number, life, 0);
    if (streams != null) {
      streams.drain();
    }
    MemberCore ending = core;
    end();
    ending.stop();
    try {
      ending.close();
    } catch (RuntimeException | Error thrown) {
      failed(thrown);
    }
    if (failure != null) {
      requireFaultOfDisk();
    }
    disk.loseProcess();
  }

  /// The cluster has removed this member: its process ends a little later and does not come back.
  public void removed() {
    int ofLife = life;
    Runnable leave =
        () -> {
          if (isUp() && life == ofLife && !left) {
            left = true;
            world.left(this);
            shutDown();
          }
        };
    world.time().after(1_000_000_000L, leave);
  }

  /// Whether it is no member any more, and knows.
  boolean hasLeft() {
    return left;
  }

  private void end() {
    drivers.forEach(Driver::end);
    world.checks().ended(this);
    core = null;
    serving = false;
    world.memberEnded(this);
    world.network().ended(this);
  }

  /// Stops all agents for a while, as a long garbage collection or a SIGSTOP does.
  void pause(long nanos) {
    world.trace().note("pause", number, nanos, 0);
    pausedUntil = world.time().now() + nanos;
  }

  void resume() {
    pausedUntil = 0;
  }

  /// The monotonic clock jumps forward, and the wall clock by up to a day in either direction.
  void jumpClocks(long nanos) {
    world.trace().note("clock-jumps", number, nanos, 0);
    world.checks().leases().clockJumped(nanos);
    clock.jump(nanos);
    wallOriginMillis += random.nextLong(-86_400_000, 86_400_000);
    drivers.forEach(Driver::wake);
  }

  /// Only while the member does not run.
  void replaceDisk(Disk other) {
    disk = other;
  }

  /// Ends the member in the middle of its next sync.
  void crashInSync() {
    disk.files()
        .beforeSync(
            _ -> {
              if (isUp()) {
                crashDue = true;
                throw new CrashNow();
              }
            });
  }

  /// Whether its start has left entries in the WAL that it had yet to apply.
  public boolean startedWithBacklog() {
    return startedWithBacklog;
  }

  /// From now on the member may stop, because its disk may fail.
  void expectFailure() {
    mayFail = true;
  }

  /// The disk takes so much longer for everything, 0 to end that.
  void stallDisk(long nanos) {
    walPace.slow(nanos);
    backendPace.slow(nanos);
  }

  /// As [#stallDisk], and the WAL measures that its syncs take that long.
  void slowSyncs(long nanos) {
    stallDisk(nanos);
    disk.files().reportSyncsOf(nanos);
  }

  /// The store alone takes so much longer for everything, 0 to end that.
  void stallStore(long nanos) {
    backendPace.slow(nanos);
  }

  /// The apply loop takes so much longer for each step, 0 to end that.
  void stallApply(long nanos) {
    applyPace.slow(nanos);
  }

  void failed(Throwable cause) {
    if (failure == null && !(cause instanceof CrashNow)) {
      failure = cause;
    }
  }

  // ---- steps ------------------------------------------------------------------------------------

  long pauseLeftNanos() {
    return pausedUntil - world.time().now();
  }

  /// An agent that publishes to the store has to wait for a commit when both memtables are full. On
  /// a full disk it has to pause by itself.
  boolean mayRun(String agent) {
    return !agent.equals("apply-loop") || storage.backend().hasRoom() || disk.isStoreFull();
  }

  /// The disk below the store takes `bytes` more than it holds now, and then nothing.
  void fillStoreDisk(long bytes) {
    world.trace().note("fills-store", number, bytes, 0);
    world.stats().fullStores++;
    disk.storeDevice().limitTo(disk.backend().sizeInUseBytes() + bytes);
  }

  void stepped(String agent, boolean worked) {
    world.trace().note(agent, number, worked ? 1 : 0, 0);
    if (crashDue) {
      crash();
      return;
    }
    if (failure != null) {
      stopFailed();
      return;
    }
    world.checks().stepped(this, agent, worked);
  }

  /// A member stops when it cannot keep its promises. The simulation must have given it a reason.
  private void stopFailed() {
    requireFaultOfDisk();
    world.trace().note("stops", number, life, 0, failure);
    if (random.nextBoolean()) {
      crash();
    } else {
      kill();
    }
  }

  private void requireFaultOfDisk() {
    Throwable cause = failure;
    if (cause instanceof Broken broken) {
      throw broken;
    }
    if (world.dataLoss().isFoundBy(this, cause)) {
      return;
    }
    boolean ofDisk =
        cause instanceof StorageException
            || cause instanceof dev.etcdj.proto.check.StorageException;
    if (!ofDisk) {
      throw new Broken("the product's own invariants", cause);
    }
    if (!mayFail) {
      throw new Broken("only a failing disk stops a member", cause);
    }
    world.stats().stops++;
  }

  // ---- what others see --------------------------------------------------------------------------

  public World world() {
    return world;
  }

  /// The member's number, from 1.
  public int number() {
    return number;
  }

  public long id() {
    return id;
  }

  public boolean isUp() {
    return core != null;
  }

  /// Whether clients may come.
  public boolean isServing() {
    return serving && isUp();
  }

  public boolean isPaused() {
    return pauseLeftNanos() > 0;
  }

  /// How often it was started.
  public int life() {
    return life;
  }

  long upSince() {
    return upSince;
  }

  LocalClock clock() {
    return clock;
  }

  /// This member's reading of a time of the world's.
  public long localNanos(long worldNanos) {
    return clock.getAsLong() - (world.time().now() - worldNanos);
  }

  public PeerCalls.Handler peerRoute(String path) {
    return peerRoutes.get(path);
  }

  public StateMachine machine() {
    return core.machine();
  }

  public MemberCore core() {
    return core;
  }

  public MemberStorage storage() {
    return storage;
  }

  public Disk disk() {
    return disk;
  }

  /// What its log on disk would be opened with.
  public WalConfig walConfig() {
    return walConfig;
  }

  public java.nio.file.Path walFolder() {
    return Configs.walFolder(config);
  }

  public boolean isLeader() {
    return isUp() && core.raft().view().isLeader();
  }

  /// Passes on what the store's backend tells.
  private final class BackendOfLife implements BackendListener {
    private final int ofLife;

    BackendOfLife(int ofLife) {
      this.ofLife = ofLife;
    }

    @Override
    public void failed(StorageException cause) {
      Member.this.failed(cause);
    }

    @Override
    public void spaceChanged(BackendSpace space) {
      if (core != null && ofLife == life) {
        core.spaceChanged();
      }
    }
  }

  /// Tells the checks what happens in the core.
  private final class ListenerOfLife implements MemberListener {
    private final int ofLife;

    ListenerOfLife(int ofLife) {
      this.ofLife = ofLife;
    }

    @Override
    public WalWriter.WalMetrics walMetrics() {
      return new WalWriter.WalMetrics() {
        @Override
        public void fsynced(long nanos) {}

        @Override
        public void wrote(long bytes, long nanos) {}
      };
    }

    @Override
    public KvStore.EventSink wrapEventSink(KvStore.EventSink next) {
      return (revision, events) -> {
        world.checks().committed(Member.this, revision, events);
        next.committed(revision, events);
      };
    }

    @Override
    public LeaseListener wrapLeaseListener(LeaseListener next) {
      return next;
    }

    @Override
    public StoreMetrics storeMetrics() {
      return StoreMetrics.NONE;
    }

    @Override
    public void snapshotSaved(long collectNanos, long commitNanos) {}

    @Override
    public ApplyListener applyListener() {
      return ApplyListener.NONE;
    }

    @Override
    public BooleanSupplier wrapBackendWork(BooleanSupplier work) {
      return work;
    }

    @Override
    public void termBegan() {}

    @Override
    public void removed() {
      if (ofLife == life) {
        Member.this.removed();
      }
    }

    @Override
    public void failed(Throwable cause) {
      if (ofLife == life) {
        Member.this.failed(cause);
      }
    }
  }

  public OpenCallCount calls() {
    return calls;
  }
}
