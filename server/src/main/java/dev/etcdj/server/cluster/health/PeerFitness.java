package dev.etcdj.server.cluster.health;

import com.google.errorprone.annotations.ThreadSafe;
import dev.etcdj.server.cluster.leadership.DiskHandOver;
import dev.etcdj.server.cluster.leadership.DiskWatch;
import dev.etcdj.server.consensus.peer.MemberCalls;
import dev.etcdj.server.consensus.peer.MemberCalls.Reply;
import dev.etcdj.server.consensus.peer.MemberCalls.Served;
import dev.etcdj.server.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.membership.Member;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Exchanges [Fitness] reports. Only a member with a fault sends them, to the other voters, and
/// each responds with its own. A report may be repeated, because it only replaces the last one.
///
/// ```
/// arguments = sender's ID, fitness, applied index       8 bytes each, big-endian
/// response  = fitness, applied index
/// ```
@ThreadSafe
final class PeerFitness {
  private record Report(Fitness fitness, long appliedIndex, long receivedNanos) {}

  /// A report counts for this long, so that one lost call changes nothing.
  final long validNanos;

  private final MemberCalls calls;
  private final long timeoutNanos;
  private final LongSupplier nanoClock;
  private final Map<Long, Report> reports = new ConcurrentHashMap<>();
  private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();

  PeerFitness(MemberCalls calls, long timeoutNanos, LongSupplier nanoClock) {
    this.calls = calls;
    this.timeoutNanos = timeoutNanos;
    this.validNanos = 2 * timeoutNanos;
    this.nanoClock = nanoClock;
  }

  /// Returns null if the member has not reported lately.
  @Nullable Fitness of(long id) {
    Report report = reports.get(id);
    return report == null ? null : report.fitness();
  }

  long highestAppliedIndex() {
    return reports.values().stream().mapToLong(Report::appliedIndex).max().orElse(0);
  }

  void expireReports() {
    long now = nanoClock.getAsLong();
    reports.values().removeIf(report -> now - report.receivedNanos() > validNanos);
  }

  /// Sends nothing while the previous call to that member is in flight.
  void report(Member to, Fitness own, long appliedIndex) {
    if (inFlight.add(to.id())) {
      List<Long> arguments = List.of(calls.membership().self(), own.code, appliedIndex);
      calls.query(to, MemberHealth.PATH, arguments, timeoutNanos, reply -> responded(to, reply));
    }
  }

  private void responded(Member from, Reply reply) {
    if (reply instanceof Unsupported) {
      calls.query(from, DiskHandOver.PATH, List.of(0L), timeoutNanos, of -> toldDisk(from, of));
      return;
    }
    if (reply instanceof Served(ByteBuffer body) && body.remaining() >= 2 * Long.BYTES) {
      record(from.id(), Fitness.ofCode(body.getLong()), body.getLong());
    }
    inFlight.remove(from.id());
  }

  /// Releases 0.2 and 0.3 tell only about their disks. etcd tells nothing, but exits when full.
  private void toldDisk(Member from, Reply reply) {
    if (reply instanceof Served(ByteBuffer body)) {
      Fitness fitness = Fitness.HEALTHY;
      if (DiskHandOver.freeNanos(body, DiskWatch.Fault.FULL) < MemberHealth.PERIOD_NANOS) {
        fitness = Fitness.FULL;
      } else if (DiskHandOver.freeNanos(body, DiskWatch.Fault.STALLED) < timeoutNanos) {
        fitness = Fitness.SLOW;
      }
      record(from.id(), fitness, 0);
    } else if (reply instanceof Unsupported) {
      record(from.id(), Fitness.HEALTHY, 0);
    }
    inFlight.remove(from.id());
  }

  void serve(byte[] request, PeerCalls.Answer answer, Fitness own, long appliedIndex) {
    calls.serve(
        request,
        3,
        answer,
        query -> {
          record(query.getLong(), Fitness.ofCode(query.getLong()), query.getLong());
          return ByteBuffer.allocate(2 * Long.BYTES)
              .putLong(own.code)
              .putLong(appliedIndex)
              .array();
        });
  }

  private void record(long id, Fitness fitness, long appliedIndex) {
    if (calls.membership().member(id) != null) {
      reports.put(id, new Report(fitness, appliedIndex, nanoClock.getAsLong()));
    }
  }
}
