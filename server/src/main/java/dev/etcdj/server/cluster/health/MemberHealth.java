package dev.etcdj.server.cluster.health;

import com.google.errorprone.annotations.ThreadSafe;
import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.membership.Member;
import dev.etcdj.server.admission.ServingState;
import dev.etcdj.server.admission.Shedding;
import dev.etcdj.server.cluster.health.LocalFaults.Fault;
import dev.etcdj.server.cluster.health.MemberState.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tells whether a member can serve or lead. Client calls, probes, `Status`, leadership transfers
/// and the quorum checks of membership changes all ask here. No method blocks.
///
/// A member that cannot serve sheds calls only while a connected voter is better off. So the best
/// member never sheds, and neither do members that share a fault.
@ThreadSafe
public final class MemberHealth implements Connections, ServingState {
  /// Where members ask for each other's state.
  public static final String PATH = "/members/health";

  /// The time between two periodic checks.
  public static final long PERIOD_NANOS = 500_000_000L;

  /// The priority of a member that leads only if no other can.
  public static final int TIE_BREAKER = 0;

  /// A member without trouble asks the others at every fourth check, and else at each.
  private static final int CHECKS_PER_QUERY = 4;

  private static final Logger LOG = LoggerFactory.getLogger(MemberHealth.class);

  /// What this member tells the others, apart from its faults.
  public record Self(int priority, boolean acceptsCheckpoints, BooleanSupplier corrupt) {}

  /// A voter that could take over leadership now.
  ///
  /// @param disk null for etcd
  /// @param aheadEntries by how much its WAL is ahead of the leader's
  public record Successor(
      long id, int priority, MemberState.@Nullable Disk disk, long aheadEntries) {}

  private record Verdict(Fault fault, Shedding shedding) {
    static final Verdict HEALTHY = new Verdict(Fault.NONE, Shedding.NONE);
  }

  private final LocalFaults faults;
  private final Self self;
  private final RaftHandle raft;
  private final MemberCalls calls;
  private final Connections connections;
  private final PeerStates peers;
  private final LongSupplier nanoClock;
  private final List<Consumer<Boolean>> sheddingListeners = new CopyOnWriteArrayList<>();
  private final List<Runnable> checkListeners = new CopyOnWriteArrayList<>();

  /// Written under the monitor. The event loops read it for each call.
  private volatile Verdict verdict = Verdict.HEALTHY;

  /// When a leader was last known. The peers' event loop reads it.
  private volatile long leaderNanos;

  /// The commit index at the check before the last. The raft loop and the event loops read it.
  private volatile long settledIndex;

  /// Set by the thread that closes the member, and read by the peers' event loop.
  private volatile boolean stopping;

  // Owned by the timers.
  private long committedIndex;
  private long checks;
  private Shedding lastShedding = Shedding.NONE;
  private boolean shedForAPeriod;
  private boolean announced;

  public MemberHealth(
      LocalFaults faults,
      Self self,
      RaftHandle raft,
      MemberCalls calls,
      Connections connections,
      LongSupplier nanoClock) {
    this.faults = faults;
    this.self = self;
    this.raft = raft;
    this.calls = calls;
    this.connections = connections;
    this.peers = new PeerStates(calls, faults, nanoClock);
    this.nanoClock = nanoClock;
    this.leaderNanos = nanoClock.getAsLong();
  }

  /// Begins the periodic checks.
  public void start(Timers timers) {
    var _ = timers.every(PERIOD_NANOS, this::check);
  }

  /// Passes the path and the handler of the route on which members ask for this one's state.
  public void addPeerRoutes(BiConsumer<String, PeerCalls.Handler> routes) {
    routes.accept(PATH, this::serve);
  }

  /// Runs `listener` after each periodic check, on the timers' thread.
  public void afterEachCheck(Runnable listener) {
    checkListeners.add(listener);
  }

  /// Calls `listener` on the timers' thread: with true at each check while the member sheds its
  /// clients, and once with false afterwards.
  public void onShedding(Consumer<Boolean> listener) {
    sheddingListeners.add(listener);
  }

  public LocalFaults faults() {
    return faults;
  }

  public PeerStates peers() {
    return peers;
  }

  /// Returns why this member cannot serve, or null if it can.
  public @Nullable String reason() {
    Fault fault = current().fault();
    return fault.fitness() == Fitness.HEALTHY ? null : fault.reason();
  }

  /// Which calls should go to another member.
  @Override
  public Shedding shedding() {
    return current().shedding();
  }

  /// See [Shedding#shedsClients].
  public boolean shedsClients() {
    return shedding().shedsClients();
  }

  /// Whether the last two checks found that calls should go elsewhere, so that open ones should end
  /// too. On the timers' thread.
  public boolean hasShedForAPeriod() {
    return shedForAPeriod;
  }

  /// Whether this member applies no entries, so that whatever waits for one would hang.
  @Override
  public boolean isBlocked() {
    return current().fault().fitness() == Fitness.BLOCKED;
  }

  /// Whether a snapshot is replacing the store, which cannot be read meanwhile.
  public boolean isInstalling() {
    return faults.installing.getAsBoolean();
  }

  /// The fault for which this member should not lead, as of the last check; null if it has none.
  public @Nullable DiskFault diskFault() {
    return faults.diskFault();
  }

  @Override
  public boolean canServe(long id) {
    Fitness fitness =
        id == calls.membership().self() ? current().fault().fitness() : peers.fitness(id);
    return fitness == null || fitness == Fitness.HEALTHY;
  }

  @Override
  public long activeSince(long id) {
    return connections.activeSince(id);
  }

  @Override
  public boolean isReplica(long id) {
    return kindOf(id) == Kind.REPLICA;
  }

  @Override
  public boolean isPlainLearner(long id) {
    return kindOf(id) != null && !isReplica(id);
  }

  /// A learner that has run and is down may be a replica, and costs the leader nothing. Other
  /// programs would refuse an addition beyond their own limit, so no voter may be unknown.
  @Override
  public int uncountedLearners() {
    boolean knowsVoters =
        calls.otherVoters().stream().allMatch(one -> !one.started() || kindOf(one.id()) != null);
    return knowsVoters ? replicas(unknown -> !isConnected(unknown)) : 0;
  }

  /// How many learners may be replicas; 0 if a member is known to run another program.
  public int possibleReplicas() {
    return replicas(_ -> true);
  }

  /// @param isReplica asked of a learner that has started, but has not responded to this member
  private int replicas(Predicate<Member> isReplica) {
    int count = 0;
    for (Member member : calls.membership().members()) {
      Kind kind = kindOf(member.id());
      if (kind == Kind.OTHER_PROGRAM) {
        return 0;
      }
      boolean assumed = kind == null && member.started() && isReplica.test(member);
      count += member.learner() && (kind == Kind.REPLICA || assumed) ? 1 : 0;
    }
    return count;
  }

  /// By the member's last response, however old; null if there was none.
  private @Nullable Kind kindOf(long id) {
    if (id == calls.membership().self()) {
      return ownKind();
    }
    PeerStates.Report report = peers.last(id);
    return report == null ? null : report.state().kind();
  }

  private Kind ownKind() {
    return calls.membership().isReplica() ? Kind.REPLICA : Kind.MEMBER;
  }

  /// Asks a learner that has just started whether it is a replica.
  public void memberChanged(long id) {
    Member member = calls.membership().member(id);
    if (member != null && member.learner() && member.started() && isConnected(member)) {
      peers.ask(member, verdict.fault().fitness(), settledIndex);
    }
  }

  /// Whether `id`, which may be this member, is connected, and not known to be a tie-breaker or
  /// unable to lead.
  public boolean isPreferred(long id) {
    if (id == calls.membership().self()) {
      return self.priority() > TIE_BREAKER;
    }
    PeerStates.Report report = peers.last(id);
    return activeSince(id) != 0 && (report == null || report.state().priority() > TIE_BREAKER);
  }

  /// As [#isPreferred(long)], for a voter whose log is nearly complete.
  public boolean isPreferred(long id, long match) {
    return match >= settledIndex && isPreferred(id);
  }

  /// Tells the others from now on that leadership must not be transferred here.
  public void stopping() {
    stopping = true;
  }

  /// Returns the voters that are connected, caught up and able to lead: the highest priority first,
  /// so that no second transfer follows, and then the longest log.
  ///
  /// @param matches see [RaftHandle#matchIndexes]
  /// @param maxAgeNanos of a voter's response
  public List<Successor> successors(Map<Long, Long> matches, long maxAgeNanos) {
    long ownMatch = matches.getOrDefault(calls.membership().self(), 0L);
    List<Successor> found = new ArrayList<>();
    for (Member voter : connectedVoters()) {
      PeerStates.Report report = peers.last(voter.id());
      long match = matches.getOrDefault(voter.id(), -1L);
      if (report != null
          && nanoClock.getAsLong() - report.askedNanos() <= maxAgeNanos
          && report.caughtUp()
          && match >= settledIndex
          && report.state().priority() != MemberState.CANNOT_LEAD
          && canServe(voter.id())) {
        MemberState state = report.state();
        found.add(new Successor(voter.id(), state.priority(), state.disk(), match - ownMatch));
      }
    }
    found.sort(
        Comparator.comparingInt(Successor::priority)
            .thenComparingLong(Successor::aheadEntries)
            .reversed());
    return found;
  }

  private MemberState ownState() {
    Fitness fitness = current().fault().fitness();
    boolean canLead = fitness == Fitness.HEALTHY && !stopping && !self.corrupt().getAsBoolean();
    return new MemberState(
        fitness,
        faults.appliedIndex.getAsLong(),
        canLead ? self.priority() : MemberState.CANNOT_LEAD,
        faults.disk(),
        faults.space.index().limitBytes(),
        self.acceptsCheckpoints(),
        ownKind());
  }

  private void serve(byte[] request, PeerCalls.ResponseCallback answer) {
    calls.serve(
        request,
        3,
        answer,
        query -> {
          long sender = query.getLong();
          Fitness ofSender = Fitness.ofCode(query.getLong());
          // A query does not tell whether its sender is cut off, so a member with a fault goes by
          // the responses to its own.
          if (ofSender != Fitness.HEALTHY || verdict.fault().fitness() == Fitness.HEALTHY) {
            peers.heard(sender, ofSender);
          }
          // A member that is cut off from the leader is no better place for the sender's clients.
          boolean cutOff =
              ofSender != Fitness.HEALTHY
                  && !raft.view().hasLeader()
                  && !peers.isValid(leaderNanos);
          return (cutOff ? ownState().with(Fitness.BLOCKED) : ownState()).encode();
        });
  }

  /// Examines the member now, for a caller that has seen a sign of a fault.
  @Override
  public void refresh() {
    Fitness before = verdict.fault().fitness();
    if (update().fault().fitness() != before) {
      askOthers(true);
    }
  }

  /// A member that serves pays only volatile reads. Another is examined again, so that it takes
  /// calls as soon as it can.
  private Verdict current() {
    if (verdict.fault().fitness() != Fitness.HEALTHY) {
      refresh();
    }
    return verdict;
  }

  private void check() {
    if (raft.view().hasLeader()) {
      leaderNanos = nanoClock.getAsLong();
    }
    settledIndex = committedIndex;
    committedIndex = raft.view().committed();
    faults.space.poll();
    faults.sample();
    peers.forgetRemoved();
    Fitness before = verdict.fault().fitness();
    Verdict found = update();
    // A leader needs fresh responses by the time its wait has become a fault.
    boolean trouble =
        before != Fitness.HEALTHY
            || found.fault().fitness() != Fitness.HEALTHY
            || faults.space.isStuck()
            || faults.diskFault() != null
            || faults.diskWaitNanos() > Math.max(0, faults.electionNanos - PERIOD_NANOS);
    boolean seeksSuccessor = self.priority() == TIE_BREAKER && raft.view().isLeader();
    askOthers(trouble || seeksSuccessor || checks++ % CHECKS_PER_QUERY == 0);
    // Open calls get one period, in which the others can tell that they have the fault too.
    announce(found.shedding().shedsClients() && lastShedding.shedsClients(), found.fault());
    shedForAPeriod = found.shedding() != Shedding.NONE && lastShedding != Shedding.NONE;
    lastShedding = found.shedding();
    checkListeners.forEach(Runnable::run);
  }

  /// @param all false: only those that have never responded
  private void askOthers(boolean all) {
    for (Member member : calls.membership().members()) {
      if (isConnected(member) && (all || peers.last(member.id()) == null)) {
        peers.ask(member, verdict.fault().fitness(), settledIndex);
      }
    }
  }

  private void announce(boolean sheds, Fault fault) {
    if (sheds && !announced) {
      LOG.atWarn()
          .addKeyValue("reason", fault.reason())
          .log("this member cannot serve, and sends its clients to the other members");
    } else if (announced && !sheds) {
      LOG.info("this member accepts clients again");
    }
    if (sheds || announced) {
      sheddingListeners.forEach(listener -> listener.accept(sheds));
    }
    announced = sheds;
  }

  private boolean isConnected(Member member) {
    return member.id() != calls.membership().self() && activeSince(member.id()) != 0;
  }

  private List<Member> connectedVoters() {
    return calls.otherVoters().stream().filter(this::isConnected).toList();
  }

  private synchronized Verdict update() {
    Fault fault = faults.worst();
    Shedding shedding;
    if (fault.fitness() == Fitness.HEALTHY || !hasBetterVoter(fault.fitness())) {
      shedding = Shedding.NONE;
    } else if (fault.lacksSpace()) {
      shedding = Shedding.ALL_CALLS;
    } else {
      shedding =
          fault.fitness() == Fitness.BLOCKED ? Shedding.WAITING_CALLS : Shedding.RETRIED_CALLS;
    }
    verdict = new Verdict(fault, shedding);
    return verdict;
  }

  private boolean hasBetterVoter(Fitness own) {
    for (Member voter : connectedVoters()) {
      Fitness other = peers.fitness(voter.id());
      // A full member still serves reads.
      if (other == Fitness.HEALTHY || (other == Fitness.FULL && own == Fitness.BLOCKED)) {
        return true;
      }
    }
    return false;
  }
}
