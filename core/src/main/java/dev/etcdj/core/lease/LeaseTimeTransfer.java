package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.MemberCalls.Failed;
import dev.etcdj.core.consensus.peer.MemberCalls.Served;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.proto.check.OwnedBy;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Preserves the remaining time of leases across a leader transfer. Otherwise each new leader would
/// restart all leases (LEASE-75), and with frequent transfers the lock of a dead client would never
/// expire.
///
/// The old leader posts the times to its successor after it has stepped down, so it cannot renew a
/// lease after that. The times do not go through the log, for two reasons. The old leader's disk
/// may be the cause of the transfer. Also, etcd with the feature gate LeaseCheckpoint off would
/// shorten later renewals to the checkpointed time. If the times are lost, leases only live longer.
public final class LeaseTimeTransfer {
  /// The path on which the successor receives the times. etcd does not have this route.
  public static final String PATH = "/members/lease-times";

  private static final Logger LOG = LoggerFactory.getLogger(LeaseTimeTransfer.class);

  private final Lessor lessor;
  private final Membership membership;
  private final MemberCalls calls;
  private final Timers timers;
  private final long electionNanos;

  /// The times that were sent. They are kept until the next leader is known.
  @OwnedBy("raft-loop")
  private @Nullable RemainingTimes pending;

  @OwnedBy("raft-loop")
  private long sentTo;

  public LeaseTimeTransfer(
      Lessor lessor, Membership membership, PeerCalls peers, Timers timers, long electionNanos) {
    this.lessor = lessor;
    this.membership = membership;
    // Repeating a request is safe: the receiver applies each lease's time only once, and only if it
    // comes from the previous term.
    this.calls = new MemberCalls(membership, peers).repeatable();
    this.timers = timers;
    this.electionNanos = electionNanos;
  }

  /// Stops renewing leases and sends their remaining times to `successor`. Runs on the Raft loop,
  /// before the lessor is notified that this member has stepped down.
  ///
  /// @return a future that completes when the times are sent, or after half an election timeout
  public CompletableFuture<Void> send(long successor) {
    RemainingTimes times = lessor.resign();
    pending = times;
    sentTo = successor;
    return send(times, successor);
  }

  /// Passes the times to the actual new leader if the successor has lost the election. Runs on the
  /// Raft loop.
  public void leadershipChanged(RaftView view) {
    RemainingTimes times = pending;
    if (times == null || !view.hasLeader()) {
      return;
    }
    pending = null;
    if (view.isLeader()) {
      var _ = lessor.inherit(times);
    } else if (view.leader() != sentTo) {
      var _ = send(times, view.leader());
    }
  }

  private CompletableFuture<Void> send(RemainingTimes times, long to) {
    Member member = membership.member(to);
    if (times.leases().isEmpty() || member == null) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<Void> sent = new CompletableFuture<>();
    var _ = timers.after(0, () -> post(member, times, 0, sent));
    var _ = timers.after(electionNanos / 2, () -> sent.complete(null));
    return sent;
  }

  private void post(Member to, RemainingTimes times, int from, CompletableFuture<Void> sent) {
    calls.post(
        to,
        PATH,
        times.encode(membership.clusterId(), from),
        electionNanos,
        reply -> {
          int next = from + RemainingTimes.MAX_PER_REQUEST;
          if (reply instanceof Served && next < times.leases().size()) {
            post(to, times, next, sent);
            return;
          }
          if (!(reply instanceof Served)) {
            LOG.atInfo()
                .addKeyValue("transferee-id", MemberIds.hex(to.id()))
                .addKeyValue("status", reply instanceof Failed(int status) ? status : 404)
                .addKeyValue("leases", times.leases().size() - from)
                .log("the next leader did not take the remaining TTLs, so these leases restart");
          }
          sent.complete(null);
        });
  }

  /// Handles a request with the previous leader's remaining times. Thread-safe.
  public void serve(byte[] body, PeerCalls.ResponseCallback callback) {
    RemainingTimes times = RemainingTimes.decode(membership.clusterId(), body);
    if (times == null) {
      callback.done(400, LeaseMessages.text("error unmarshalling request"));
    } else {
      callback.done(lessor.inherit(times) ? 200 : 409, new byte[0]);
    }
  }
}
