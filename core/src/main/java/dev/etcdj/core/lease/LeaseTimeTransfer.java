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

/// Sends the remaining TTL of each lease to the new leader during a leader transfer. Otherwise each
/// new leader would restart all leases with their full TTL (LEASE-75), and with frequent transfers
/// the lease of a dead client would never expire.
///
/// The old leader sends the TTLs over HTTP after it has stepped down, so it cannot renew a lease
/// whose TTL it has already sent. If the request is lost, the only effect is that leases live
/// longer.
///
/// The TTLs are not written to the Raft log as checkpoints, for two reasons. First, the transfer
/// may be happening because the old leader's disk has stalled. Second, an etcd member with the
/// feature gate LeaseCheckpoint off would renew a lease only to its checkpointed TTL.
public final class LeaseTimeTransfer {
  /// The HTTP path on which the new leader receives the remaining TTLs. etcd does not serve it.
  public static final String PATH = "/members/lease-times";

  private static final Logger LOG = LoggerFactory.getLogger(LeaseTimeTransfer.class);

  private final Lessor lessor;
  private final Membership membership;
  private final MemberCalls calls;
  private final Timers timers;
  private final long electionNanos;

  /// The remaining TTLs that were sent to the target of the leader transfer. They are kept until
  /// the next leader is known, because another member may win the election.
  @OwnedBy("raft-loop")
  private @Nullable RemainingTimes pending;

  @OwnedBy("raft-loop")
  private long sentTo;

  public LeaseTimeTransfer(
      Lessor lessor, Membership membership, PeerCalls peers, Timers timers, long electionNanos) {
    this.lessor = lessor;
    this.membership = membership;
    // These requests may be sent again after a connection breaks: the receiver uses the TTL of each
    // lease only once, and only if the sender was the leader directly before the receiver.
    this.calls = new MemberCalls(membership, peers).repeatable();
    this.timers = timers;
    this.electionNanos = electionNanos;
  }

  /// Stops renewing leases and sends their remaining TTLs to `successor`. Runs on the Raft loop. It
  /// must run before [Lessor#leadershipChanged], which discards the deadlines.
  ///
  /// @return a future that completes when sending has succeeded or failed, or after half an
  ///     election timeout at the latest
  public CompletableFuture<Void> send(long successor) {
    RemainingTimes times = lessor.resign();
    pending = times;
    sentTo = successor;
    return send(times, successor);
  }

  /// If the target of a leader transfer has lost the election, passes the remaining TTLs of the
  /// leases to the member that has won, which may be this member. Runs on the Raft loop.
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

  /// Handles an HTTP request to [#PATH]. During a leader transfer, the old leader uses this request
  /// to tell the new leader how much time each lease has left. Responds with 200 if the [Lessor]
  /// accepts the data, 409 if it refuses the data, and 400 if the body is invalid. Thread-safe.
  public void serve(byte[] body, PeerCalls.ResponseCallback callback) {
    RemainingTimes times = RemainingTimes.decode(membership.clusterId(), body);
    if (times == null) {
      callback.done(400, LeaseMessages.text("error unmarshalling request"));
    } else {
      callback.done(lessor.inherit(times) ? 200 : 409, new byte[0]);
    }
  }
}
