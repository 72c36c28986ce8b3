package dev.etcdj.server.cluster.health;

import com.google.errorprone.annotations.ThreadSafe;
import dev.etcdj.server.cluster.health.LocalFaults.Cause;
import dev.etcdj.server.cluster.health.LocalFaults.Fault;
import dev.etcdj.server.consensus.peer.MemberCalls;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Connections;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.consensus.raftnode.RaftHandle;
import dev.etcdj.server.membership.Member;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tells whether a member can serve. Client calls, probes, `Status`, leadership transfers and the
/// quorum checks of membership changes all ask here. No method blocks.
///
/// A member that cannot serve sheds its clients only while a connected voter has a strictly better
/// [Fitness]. So the best member never sheds, and neither do members that share a fault.
@ThreadSafe
public final class MemberHealth implements Connections {
  /// Where members receive each other's reports.
  public static final String PATH = "/members/health";

  /// The time between two periodic checks.
  public static final long PERIOD_NANOS = 500_000_000L;

  private static final Logger LOG = LoggerFactory.getLogger(MemberHealth.class);

  private record State(Fault fault, boolean sheds) {}

  private final LocalFaults faults;
  private final RaftHandle raft;
  private final MemberCalls calls;
  private final Connections connections;
  private final PeerFitness peers;
  private final LongSupplier nanoClock;
  private final List<Consumer<Boolean>> listeners = new CopyOnWriteArrayList<>();

  /// Written under the monitor. The event loops read it for each call.
  private volatile State state = new State(Fault.NONE, false);

  /// When a leader was last known. The peers' event loop reads it.
  private volatile long leaderNanos;

  // Guarded by this.
  private long faultBeganNanos;
  private long roundBeganNanos;
  private long roundIndex;

  // Owned by the timers.
  private long reportUntilNanos;
  private boolean shedAtLastCheck;
  private boolean announced;

  public MemberHealth(
      LocalFaults faults,
      RaftHandle raft,
      MemberCalls calls,
      Connections connections,
      LongSupplier nanoClock) {
    this.faults = faults;
    this.raft = raft;
    this.calls = calls;
    this.connections = connections;
    this.peers = new PeerFitness(calls, faults.stallNanos, nanoClock);
    this.nanoClock = nanoClock;
    this.leaderNanos = nanoClock.getAsLong();
    this.reportUntilNanos = leaderNanos;
  }

  /// Begins the periodic checks.
  public void start(Timers timers) {
    var _ = timers.every(PERIOD_NANOS, this::check);
  }

  /// Calls `listener` on the timers' thread: with true at each check while the member sheds its
  /// clients, and once with false afterwards.
  public void onShedding(Consumer<Boolean> listener) {
    listeners.add(listener);
  }

  /// Returns why this member cannot serve, or null if it can.
  public @Nullable String reason() {
    Fault fault = current().fault();
    return fault.fitness().canServe() ? null : fault.reason();
  }

  /// Whether this member's clients should go to another member.
  public boolean shedsClients() {
    return current().sheds();
  }

  /// Whether this member applies no entries, so that whatever waits for one would hang.
  public boolean isBlocked() {
    return current().fault().fitness() == Fitness.BLOCKED;
  }

  @Override
  public boolean canServe(long id) {
    Fitness fitness = id == calls.membership().self() ? current().fault().fitness() : peers.of(id);
    return fitness == null || fitness.canServe();
  }

  @Override
  public long activeSince(long id) {
    return connections.activeSince(id);
  }

  /// Takes another member's report, and responds with this member's.
  public void serve(byte[] request, PeerCalls.Answer answer) {
    // A member that has been cut off from the leader is no better place for clients.
    boolean cutOff =
        !raft.view().hasLeader() && nanoClock.getAsLong() - leaderNanos > peers.validNanos;
    Fitness own = cutOff ? Fitness.BLOCKED : current().fault().fitness();
    peers.serve(request, answer, own, faults.appliedIndex());
  }

  /// Examines the member now, for a caller that has seen a sign of a fault.
  public void refresh() {
    Fitness before = state.fault().fitness();
    if (update().fault().fitness() != before) {
      report();
    }
  }

  /// A member that serves pays only volatile reads. Another is examined again, so that it takes
  /// clients as soon as it should.
  private State current() {
    if (!state.fault().fitness().canServe()) {
      refresh();
    }
    return state;
  }

  private void check() {
    long now = nanoClock.getAsLong();
    if (raft.view().hasLeader()) {
      leaderNanos = now;
    }
    faults.sample();
    peers.expireReports();
    State found = update();
    if (found.fault().fitness() != Fitness.HEALTHY) {
      reportUntilNanos = now + peers.validNanos;
    }
    if (now - reportUntilNanos < 0) {
      report();
    }
    // Open calls get one period, in which the others can report that they have the fault too.
    announce(found.sheds() && shedAtLastCheck, found.fault());
    shedAtLastCheck = found.sheds();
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
      listeners.forEach(listener -> listener.accept(sheds));
    }
    announced = sheds;
  }

  private void report() {
    for (Member voter : connectedVoters()) {
      peers.report(voter, state.fault().fitness(), faults.appliedIndex());
    }
  }

  private List<Member> connectedVoters() {
    return calls.otherVoters().stream().filter(voter -> activeSince(voter.id()) != 0).toList();
  }

  private synchronized State update() {
    long now = nanoClock.getAsLong();
    State before = state;
    Fault fault = faults.worst();
    State next = new State(fault, false);
    if (before.fault().fitness() == Fitness.HEALTHY) {
      faultBeganNanos = now;
    }
    if (!fault.fitness().canServe()) {
      beginRound(now);
      next = new State(fault, hasBetterVoter(fault, now));
    } else if (before.sheds()
        && before.fault().cause() != Cause.SNAPSHOT
        && !hasRecovered(fault, now)) {
      Fault recovering =
          new Fault(Fitness.RECOVERING, fault.cause(), "it is catching up after a fault");
      if (hasBetterVoter(recovering, now)) {
        next = new State(recovering, true);
      }
    }
    state = next;
    return next;
  }

  /// A member has recovered after a round without a fault in which it applied all that was
  /// committed before the round. So a fault that comes and goes does not draw clients back.
  private boolean hasRecovered(Fault fault, long now) {
    if (fault.fitness() != Fitness.HEALTHY || now - roundBeganNanos < faults.stallNanos) {
      return false;
    }
    boolean caughtUp = faults.appliedIndex() >= roundIndex;
    beginRound(now);
    return caughtUp;
  }

  private void beginRound(long now) {
    roundBeganNanos = now;
    // A follower's commit index ends where its own log does.
    roundIndex = Math.max(raft.view().committed(), peers.highestAppliedIndex());
  }

  private boolean hasBetterVoter(Fault own, long now) {
    // A voter with a fault would have reported it, so silence is good until a response is overdue.
    boolean trustsSilence = now - faultBeganNanos < peers.validNanos;
    for (Member voter : connectedVoters()) {
      Fitness other = peers.of(voter.id());
      // When all disks stall together, the others are only a moment behind this member.
      boolean sharesStall = own.cause() == Cause.STALL && other == Fitness.SLOW;
      if (other == null ? trustsSilence : other.isBetterThan(own.fitness()) && !sharesStall) {
        return true;
      }
    }
    return false;
  }
}
