package dev.etcdj.server.statemachine.apply;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.admission.memory.ProcessMemory;
import dev.etcdj.server.cluster.lease.Lessor;
import dev.etcdj.server.cluster.reconfig.MemberChanges;
import dev.etcdj.server.cluster.reconfig.PromotionForwarder;
import dev.etcdj.server.cluster.reconfig.QuorumGuard;
import dev.etcdj.server.cluster.reconfig.Succession;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.consensus.peer.PeerClient;
import dev.etcdj.server.consensus.propose.Connections;
import dev.etcdj.server.consensus.propose.LeaderHistory;
import dev.etcdj.server.consensus.propose.Proposer;
import dev.etcdj.server.consensus.propose.RequestIds;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.consensus.propose.Waiters;
import dev.etcdj.server.consensus.read.AppliedWaits;
import dev.etcdj.server.consensus.read.CommittedWait;
import dev.etcdj.server.consensus.read.LinearizableReads;
import dev.etcdj.server.member.core.Limits;
import dev.etcdj.server.member.core.StateMachine;
import dev.etcdj.server.membership.PeerDirectory;
import dev.etcdj.server.statemachine.space.StoreSpace;
import dev.etcdj.server.statemachine.state.AlarmStore;
import dev.etcdj.server.statemachine.state.ApplyResult;
import dev.etcdj.server.statemachine.state.ClusterMembership;
import dev.etcdj.server.statemachine.state.LeaseListener;
import dev.etcdj.server.statemachine.state.LeaseStore;
import dev.etcdj.server.statemachine.state.ReplicatedState;
import dev.etcdj.server.statemachine.wire.RaftpbConfChangeCodec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The state machine of one member with its real parts, over a given backend and a scripted raft,
/// driven by the test's thread: no clock runs by itself.
public final class Machine {
  public static final long SECOND = 1_000_000_000L;

  /// Room for whatever a test lets wait.
  private static final Limits LIMITS = limits();

  private static final StateMachine.Listener UNHEARD =
      new StateMachine.Listener() {
        @Override
        public LeaseListener leases(LeaseListener next) {
          return next;
        }

        @Override
        public ApplyListener applied() {
          return ApplyListener.NONE;
        }

        @Override
        public void termBegan() {}
      };

  /// Memory for the index of keys.
  public static final int INDEX_BYTES = 4 << 20;

  public final AtomicLong nanos = new AtomicLong(SECOND);
  public final ScriptedRaft raft;
  public final Backend backend;
  public final LeaseStore leases;
  public final Lessor lessor;
  public final AlarmStore alarms;
  public final KvStore kv;
  public final ReplicatedState state;
  public final ClusterMembership membership;
  public final StoreSpace space;
  public final RequestIds ids;
  public final Waiters waiters;
  public final LeaderHistory history;
  public final Timers timers;
  public final Applier applier;
  public final ApplyLoop loop;
  public final Proposer proposer;
  public final AppliedWaits appliedWaits;
  public final LinearizableReads reads;
  public volatile Connections connections = _ -> 0;

  /// What came of the promotions that this member has decided.
  public final List<ApplyResult> promotions = new ArrayList<>();

  public Leader leader = (_, _) -> null;

  /// What the disk of the log lacks.
  public volatile @Nullable String logShortage;

  private final CommittedWait committedWait;

  public static BackendOptions options() {
    return BackendOptions.of(() -> 0, () -> {});
  }

  public Machine() {
    this(new MemoryBackend(options()), new ScriptedRaft(), (_, _) -> {}, -1, () -> {}, () -> {});
  }

  public Machine(
      Backend backend,
      ScriptedRaft raft,
      KvStore.EventSink events,
      long quotaBytes,
      Runnable wakeApply,
      Runnable wakeTimers) {
    this.backend = backend;
    this.raft = raft;
    StateMachine machine =
        new StateMachine(
            config(quotaBytes),
            LIMITS,
            new StateMachine.Identity(ScriptedRaft.SELF, 0xc1, _ -> 1),
            new StateMachine.Storage(
                backend,
                Path.of("memory"),
                leases ->
                    KvStore.open(
                        backend,
                        leases,
                        events,
                        new KvStore.Options(1_000, 0, nanos::get, () -> {})),
                _ -> _ -> true,
                () -> logShortage),
            new StateMachine.Others(raft, NO_PEERS, id -> connections.activeSince(id)),
            new StateMachine.Drive(nanos::get, wakeApply, wakeTimers),
            UNHEARD);
    state = machine.state();
    kv = state.kv();
    leases = state.leases();
    alarms = state.alarms();
    membership = machine.membership();
    lessor = machine.lessor();
    space = machine.space();
    ids = machine.ids();
    waiters = machine.waiters();
    history = machine.leaderHistory();
    timers = machine.timers();
    applier = machine.applier();
    loop = machine.applyLoop();
    proposer = machine.proposer();
    appliedWaits = machine.appliedWaits();
    reads = machine.reads();
    committedWait = machine.committedWait();
    raft.applyLoop = loop::offer;
    raft.readStates = reads::onReadState;
    lessor.leadershipChanged(raft.view());
    machine.start();
  }

  private static Limits limits() {
    Limits usual = Limits.within(new MemoryBudget(ProcessMemory.ofThisProcess()));
    return new Limits(
        new Limits.Queues(4096, 1 << 26, 1024, 10_000),
        new Limits.Requests(1 << 11, 1_000, Long.MAX_VALUE),
        usual.raft(),
        usual.watch(),
        new Limits.Index(INDEX_BYTES, 5L * INDEX_BYTES),
        usual.admission());
  }

  private static ServerConfig config(long quotaBytes) {
    try {
      return ServerConfig.builder().limits(limits -> limits.quotaBackendBytes(quotaBytes)).build();
    } catch (ConfigException e) {
      throw new AssertionError(e);
    }
  }

  /// The leader, when this member asks it for a promotion.
  @FunctionalInterface
  public interface Leader {
    PeerClient.@Nullable Response asked(String url, @Nullable String token);
  }

  /// Changes the members as a strict member does.
  public MemberChanges memberChanges() {
    return memberChanges(true);
  }

  /// @param strict whether what might cost the majority is refused
  public MemberChanges memberChanges(boolean strict) {
    return memberChanges(strict, id -> connections.activeSince(id));
  }

  /// @param others tells which members are connected and can serve
  public MemberChanges memberChanges(boolean strict, Connections others) {
    return new MemberChanges(
        new QuorumGuard(strict, membership, others, nanos::get),
        new Succession(
            raft, membership, _ -> true, timers, applier::appliedTerm, 2 * SECOND, nanos::get),
        proposer,
        committedWait,
        new PromotionForwarder(
            (urls, path, token, _, answer) ->
                answer.accept(leader.asked(urls.getFirst() + path, token)),
            raft,
            membership,
            timers,
            7 * SECOND,
            nanos::get),
        promotions::add,
        InstantSource.fixed(Instant.ofEpochSecond(1_700_000_000)),
        1);
  }

  private static final PeerDirectory NO_PEERS =
      new PeerDirectory() {
        @Override
        public void memberAt(long id, List<String> peerUrls) {}

        @Override
        public void memberRemoved(long id) {}
      };

  /// The change by which a new cluster writes a member into its log (CLUS-13).
  public static ConfChange bootstrapMember(long id) {
    String context =
        "{\"id\":%s,\"peerURLs\":[\"http://localhost:2380\"],\"name\":\"m\"}"
            .formatted(Long.toUnsignedString(id));
    return ConfChange.single(
        ConfChange.Kind.ADD_NODE, id, 0, Bytes.wrap(context.getBytes(StandardCharsets.UTF_8)));
  }

  /// Writes this member, and a first entry of the leader, into the log.
  public Machine bootstrap() {
    raft.commit(
        EntryType.CONF_CHANGE,
        new RaftpbConfChangeCodec().encode(bootstrapMember(ScriptedRaft.SELF)));
    raft.commitEmpty();
    run();
    return this;
  }

  /// Applies all there is.
  public void run() {
    while (loop.doWork()) {}
  }

  /// Moves the clock and runs what falls due.
  public void advance(long byNanos) {
    nanos.addAndGet(byNanos);
    while (timers.doWork()) {}
  }
}
