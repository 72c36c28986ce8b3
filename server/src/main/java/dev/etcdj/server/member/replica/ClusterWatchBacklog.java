package dev.etcdj.server.member.replica;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/// Shares the backlog of watch events between members. A member's watchers receive the events of
/// all writes, so delaying only its own clients' writes would not let them catch up.
///
/// A member whose backlog lasts through two sweeps reports it to the others at each sweep, and
/// reports once more when it has ended. A report expires, so a member that fails delays nobody.
/// Members of etcd respond with 404 and go on at full speed. Thread-safe.
public final class ClusterWatchBacklog {
  /// Where members receive reports.
  public static final String PATH = "/members/watch-backlog";

  /// A report counts for this long.
  static final long REPORT_NANOS = 5 * Admission.SWEEP_NANOS;

  /// A call that times out loses its connection, and an overloaded member has no CPU to spare for
  /// TLS handshakes. So a report gets much time, and only one is in flight to each member.
  private static final long CALL_TIMEOUT_NANOS = 10_000_000_000L;

  private static final int LASTING_SWEEPS = 2;
  private static final int REPORT_BYTES = 3 * Long.BYTES;

  private record Report(long backlogNanos, long receivedNanos) {}

  private final LongSupplier localNanos;
  private final Membership membership;
  private final PeerCalls peers;
  private final LongSupplier nanoClock;

  /// The last report of each member that has a backlog.
  private final Map<Long, Report> reports = new ConcurrentHashMap<>();

  /// The members that have not responded to their last report yet.
  private final Set<Long> inFlight = ConcurrentHashMap.newKeySet();

  @OwnedBy("timers")
  private int backloggedSweeps;

  /// @param localNanos the backlog of this member's own watchers
  ClusterWatchBacklog(
      LongSupplier localNanos, Membership membership, PeerCalls peers, LongSupplier nanoClock) {
    this.localNanos = localNanos;
    this.membership = membership;
    this.peers = peers;
    this.nanoClock = nanoClock;
  }

  /// The longest backlog in the cluster, as far as this member knows.
  long nanos() {
    long longest = localNanos.getAsLong();
    if (!reports.isEmpty()) {
      for (Report report : reports.values()) {
        longest = Math.max(longest, report.backlogNanos());
      }
    }
    return longest;
  }

  /// Expires reports and sends this member's. Every [Admission#SWEEP_NANOS], on the timers' thread.
  void sweep() {
    long now = nanoClock.getAsLong();
    reports.values().removeIf(report -> now - report.receivedNanos() > REPORT_NANOS);
    long backlog = localNanos.getAsLong();
    boolean wasReported = backloggedSweeps == LASTING_SWEEPS;
    boolean backlogged = backlog > Admission.MAX_WATCH_BACKLOG_NANOS;
    backloggedSweeps = backlogged ? Math.min(backloggedSweeps + 1, LASTING_SWEEPS) : 0;
    if (wasReported || backloggedSweeps == LASTING_SWEEPS) {
      report(backlogged ? backlog : 0);
    }
  }

  private void report(long backlogNanos) {
    byte[] body =
        ByteBuffer.allocate(REPORT_BYTES)
            .putLong(membership.clusterId())
            .putLong(membership.self())
            .putLong(backlogNanos)
            .array();
    for (Member member : membership.members()) {
      long id = member.id();
      if (id != membership.self() && !member.learner() && inFlight.add(id)) {
        String url = member.peerUrls().getFirst();
        peers.post(url, PATH, body, CALL_TIMEOUT_NANOS, (_, _) -> inFlight.remove(id));
      }
    }
  }

  /// Takes another member's report.
  public void serve(byte[] request, PeerCalls.Answer response) {
    ByteBuffer report = ByteBuffer.wrap(request);
    boolean ours = request.length == REPORT_BYTES && report.getLong() == membership.clusterId();
    long from = ours ? report.getLong() : 0;
    if (!ours || membership.member(from) == null) {
      response.done(400, new byte[0]);
      return;
    }
    long backlogNanos = report.getLong();
    if (backlogNanos > 0) {
      reports.put(from, new Report(backlogNanos, nanoClock.getAsLong()));
    } else {
      reports.remove(from);
    }
    response.done(200, new byte[0]);
  }
}
