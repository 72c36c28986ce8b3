package dev.etcdj.server.cluster.capacity;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.MemberCalls.Reply;
import dev.etcdj.core.consensus.peer.MemberCalls.Served;
import dev.etcdj.core.consensus.peer.MemberCalls.Unsupported;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.server.admission.Backlog;
import dev.etcdj.server.admission.Flow;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;

/// Shares the [Backlog]s between members. A member's watchers receive the events of all writes, so
/// slowing only its own clients would not let them catch up.
///
/// A report is the cluster's id and the sender's (8 bytes each), and then for each backlog its
/// revision (8), its watchers (4), the length of its prefix (2) and the prefix, all big-endian.
/// A member that does not know the route goes on at full speed. Thread-safe.
public final class ClusterWatchBacklog {
  /// Where members receive reports.
  static final String PATH = "/members/watch-positions";

  /// A call that times out loses its connection, and an overloaded member has no CPU to spare for
  /// TLS handshakes. So a report gets much time, and only one is in flight to each member. A member
  /// that does not know the route gets no report for as long.
  static final long CALL_TIMEOUT_NANOS = 10_000_000_000L;

  private static final int HEADER_BYTES = 2 * Long.BYTES;
  private static final int BACKLOG_BYTES = Long.BYTES + Integer.BYTES + Short.BYTES;

  private final Membership membership;
  private final MemberCalls calls;
  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private List<Backlog> latest = List.of();

  /// The members that have not responded to their last report yet.
  @GuardedBy("this")
  private final Set<Long> inFlight = new HashSet<>();

  /// When each member that does not know the route said so.
  @GuardedBy("this")
  private final Map<Long, Long> notFoundNanos = new HashMap<>();

  public ClusterWatchBacklog(Membership membership, PeerCalls peers, LongSupplier nanoClock) {
    this.membership = membership;
    this.calls = new MemberCalls(membership, peers);
    this.nanoClock = nanoClock;
  }

  /// Sends this member's backlogs to the other members. A replica sends none, so that its
  /// watchers never slow the clients of another member.
  public void report(List<Backlog> backlogs) {
    if (membership.isReplica()) {
      return;
    }
    synchronized (this) {
      latest = backlogs;
      notFoundNanos.values().removeIf(at -> nanoClock.getAsLong() - at > CALL_TIMEOUT_NANOS);
    }
    membership.members().stream().filter(one -> one.id() != membership.self()).forEach(this::send);
  }

  private void send(Member to) {
    List<Backlog> backlogs;
    synchronized (this) {
      if (notFoundNanos.containsKey(to.id()) || !inFlight.add(to.id())) {
        return;
      }
      backlogs = latest;
    }
    // A report replaces the one before it.
    calls
        .repeatable()
        .post(to, PATH, encode(backlogs), CALL_TIMEOUT_NANOS, reply -> sent(to, backlogs, reply));
  }

  private void sent(Member to, List<Backlog> backlogs, Reply reply) {
    boolean outdated;
    synchronized (this) {
      inFlight.remove(to.id());
      if (reply instanceof Unsupported) {
        notFoundNanos.put(to.id(), nanoClock.getAsLong());
      }
      outdated = !backlogs.equals(latest);
    }
    if (outdated && reply instanceof Served) {
      send(to);
    }
  }

  private byte[] encode(List<Backlog> backlogs) {
    int bytes = backlogs.stream().mapToInt(each -> BACKLOG_BYTES + each.prefix().size()).sum();
    ByteBuffer body = ByteBuffer.allocate(HEADER_BYTES + bytes);
    body.putLong(membership.clusterId()).putLong(membership.self());
    for (Backlog backlog : backlogs) {
      body.putLong(backlog.revision()).putInt(backlog.watchers());
      body.putShort((short) backlog.prefix().size());
      backlog.prefix().copyTo(body);
    }
    return body.array();
  }

  /// Takes the reports of the other members.
  ///
  /// @param received gets the id and the backlogs of a member
  public void serve(
      BiConsumer<String, PeerCalls.Handler> routes, BiConsumer<Long, List<Backlog>> received) {
    routes.accept(PATH, (body, to) -> receive(body, received, to));
  }

  private void receive(
      byte[] request,
      BiConsumer<Long, List<Backlog>> received,
      PeerCalls.ResponseCallback response) {
    ByteBuffer body = ByteBuffer.wrap(request);
    int status = 400;
    try {
      boolean ours = body.getLong() == membership.clusterId();
      long from = body.getLong();
      List<Backlog> backlogs = decode(body);
      if (ours && membership.member(from) != null && !body.hasRemaining()) {
        received.accept(from, backlogs);
        status = 200;
      }
    } catch (BufferUnderflowException malformed) {
      // The status says so.
    }
    response.done(status, new byte[0]);
  }

  /// Leaves bytes in `body` if the report exceeds a limit.
  private static List<Backlog> decode(ByteBuffer body) {
    List<Backlog> backlogs = new ArrayList<>();
    while (body.hasRemaining() && backlogs.size() < Backlog.MAX_PER_MEMBER) {
      long revision = body.getLong();
      int watchers = Math.max(1, body.getInt());
      byte[] prefix = new byte[Math.min(body.getChar(), Flow.MAX_PREFIX_BYTES)];
      body.get(prefix);
      backlogs.add(new Backlog(ByteString.copyFrom(prefix), revision, watchers));
    }
    return backlogs;
  }
}
