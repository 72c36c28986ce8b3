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

/// Keeps the remaining time of leases across a leadership transfer. Without it each new leader
/// restarts all leases (LEASE-75), and frequent transfers keep a dead holder's lock for ever.
///
/// The old leader posts the times to its successor after it has stepped down, so no renewal can
/// follow them. They do not go through the log, because the old leader's disk may be the reason for
/// the transfer, and because etcd without its gate LeaseCheckpoint shortens later renewals by a
/// checkpoint. Times that do not arrive only make leases live longer.
public final class LeaseHandOver {
  /// Where the successor receives the times. Ours: etcd has none.
  public static final String PATH = "/members/lease-times";

  private static final Logger LOG = LoggerFactory.getLogger(LeaseHandOver.class);

  private final Lessor lessor;
  private final Membership membership;
  private final MemberCalls calls;
  private final Timers timers;
  private final long electionNanos;

  /// The times that were sent, until the next leader is known.
  @OwnedBy("raft-loop")
  private @Nullable RemainingTimes pending;

  @OwnedBy("raft-loop")
  private long sentTo;

  public LeaseHandOver(
      Lessor lessor, Membership membership, PeerCalls peers, Timers timers, long electionNanos) {
    this.lessor = lessor;
    this.membership = membership;
    // The receiver takes the time of each lease once, and only from the previous term.
    this.calls = new MemberCalls(membership, peers).repeatable();
    this.timers = timers;
    this.electionNanos = electionNanos;
  }

  /// Stops renewing leases and sends their remaining times to `successor`. Raft loop, before the
  /// lessor learns that this member has stepped down.
  ///
  /// @return completes when the times are sent, or after half an election timeout
  public CompletableFuture<Void> send(long successor) {
    RemainingTimes times = lessor.resign();
    pending = times;
    sentTo = successor;
    return send(times, successor);
  }

  /// Gives the times to the winner if the successor has lost the election. Raft loop.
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

  /// Receives what the previous leader sends. Any thread.
  public void serve(byte[] body, PeerCalls.Answer answer) {
    RemainingTimes times = RemainingTimes.decode(membership.clusterId(), body);
    if (times == null) {
      answer.done(400, LeaseMessages.text("error unmarshalling request"));
    } else {
      answer.done(lessor.inherit(times) ? 200 : 409, new byte[0]);
    }
  }
}
