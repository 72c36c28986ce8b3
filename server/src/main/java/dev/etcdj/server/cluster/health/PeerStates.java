package dev.etcdj.server.cluster.health;

import com.google.errorprone.annotations.ThreadSafe;
import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.MemberCalls.Failed;
import dev.etcdj.core.consensus.peer.MemberCalls.Reply;
import dev.etcdj.core.consensus.peer.MemberCalls.Served;
import dev.etcdj.core.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.core.membership.Member;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Asks the other members for their [MemberState], and keeps the last response of each. A query
/// also carries the sender's [Fitness], so that the others learn of a fault at once.
///
/// ```
/// arguments = sender's ID, fitness, applied index       8 bytes each, big-endian
/// ```
@ThreadSafe
public final class PeerStates {
  /// @param caughtUp whether the member had applied what was committed a period before the query
  record Report(MemberState state, boolean caughtUp, long askedNanos) {}

  private record Heard(Fitness fitness, long nanos) {}

  /// A report counts for this long, so that one lost call changes nothing.
  final long validNanos;

  private final MemberCalls calls;
  private final LocalFaults faults;
  private final LongSupplier nanoClock;
  private final Map<Long, Report> reports = new ConcurrentHashMap<>();
  private final Map<Long, Heard> heard = new ConcurrentHashMap<>();
  private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();

  PeerStates(MemberCalls calls, LocalFaults faults, LongSupplier nanoClock) {
    this.calls = calls;
    this.faults = faults;
    this.validNanos = 2 * faults.stallNanos;
    this.nanoClock = nanoClock;
  }

  /// Returns null if the member has not responded lately.
  public @Nullable MemberState current(long id) {
    Report report = reports.get(id);
    return report != null && isValid(report.askedNanos()) ? report.state() : null;
  }

  /// Whether every other member accepts checkpoints of leases. An etcd leader without the
  /// gate LeaseCheckpoint renews a lease only by its checkpoint, so the lease would end early.
  ///
  /// The last response stands, because a new leader cannot ask the one that died. Learners count,
  /// because they may be promoted.
  public boolean allAcceptCheckpoints() {
    for (Member member : calls.membership().members()) {
      Report report = reports.get(member.id());
      if (member.id() != calls.membership().self()
          && (report == null || !report.state().acceptsCheckpoints())) {
        return false;
      }
    }
    return true;
  }

  /// Whether the member's last response was etcd's.
  public boolean isEtcd(long id) {
    Report report = reports.get(id);
    return report != null && report.state().kind() == MemberState.Kind.OTHER_PROGRAM;
  }

  /// Whether a member's last response has a higher priority than `priority`.
  public boolean anyPriorityAbove(int priority) {
    return reports.values().stream().anyMatch(report -> report.state().priority() > priority);
  }

  /// Returns the member's last response, however old.
  @Nullable Report last(long id) {
    return reports.get(id);
  }

  /// Returns null if the member has neither responded nor asked lately.
  @Nullable Fitness fitness(long id) {
    Heard last = heard.get(id);
    return last != null && isValid(last.nanos()) ? last.fitness() : null;
  }

  boolean isValid(long nanos) {
    return nanoClock.getAsLong() - nanos <= validNanos;
  }

  void heard(long id, Fitness fitness) {
    if (calls.membership().member(id) != null) {
      heard.put(id, new Heard(fitness, nanoClock.getAsLong()));
    }
  }

  void forgetRemoved() {
    reports.keySet().removeIf(id -> calls.membership().member(id) == null);
    heard.keySet().removeIf(id -> calls.membership().member(id) == null);
  }

  /// Sends nothing while the previous call to that member is in flight.
  ///
  /// @param required the index that a member which is caught up has applied
  void ask(Member member, Fitness own, long required) {
    if (inFlight.add(member.id())) {
      new Query(member, required).send(own);
    }
  }

  private final class Query {
    private final Member member;
    private final long required;
    private final long askedNanos = nanoClock.getAsLong();

    Query(Member member, long required) {
      this.member = member;
      this.required = required;
    }

    void send(Fitness own) {
      List<Long> arguments =
          List.of(calls.membership().self(), own.code, faults.appliedIndex.getAsLong());
      calls.query(member, MemberHealth.PATH, arguments, faults.stallNanos, this::responded);
    }

    private void responded(Reply reply) {
      switch (reply) {
        case Served(ByteBuffer body) -> end(MemberState.decode(body));
        case Unsupported _ -> end(MemberState.ETCD);
        case Failed _ -> end(null);
      }
    }

    private void end(@Nullable MemberState state) {
      if (state != null) {
        reports.put(member.id(), new Report(state, state.appliedIndex() >= required, askedNanos));
        heard(member.id(), state.fitness());
      }
      inFlight.remove(member.id());
    }
  }
}
