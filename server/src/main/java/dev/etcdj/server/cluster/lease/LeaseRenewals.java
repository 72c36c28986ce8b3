package dev.etcdj.server.cluster.lease;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.leasepb.LeaseInternalRequest;
import dev.etcdj.proto.leasepb.LeaseInternalResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import dev.etcdj.server.consensus.raftnode.RaftHandle;
import dev.etcdj.server.consensus.raftnode.RaftView;
import dev.etcdj.server.consensus.read.AppliedWaits;
import dev.etcdj.server.consensus.read.CommittedWait;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Keepalives and time-to-live queries wherever they come in: done here by the leader, forwarded
/// to it by everybody else. Any thread; nothing blocks. Pending work is bounded by its callers: a
/// client stream limits its pending keepalives.
public final class LeaseRenewals {
  private static final long ROUND_PAUSE_NANOS = 50_000_000L;

  /// @param timeoutNanos for a whole forward, rounds and pauses included (LEASE-55)
  /// @param fast a lease that is known is renewed at once, without a wait for what is committed to
  ///     be applied first (LEASE-50)
  public record Limits(long timeoutNanos, long electionTimeoutNanos, boolean fast) {}

  /// The way to the leader.
  ///
  /// @param check makes sure that this member is it
  /// @param forwarder reaches it when another member is. Its calls are repeatable: a second renewal
  ///     only lets a lease live longer, and a query changes nothing
  public record Leader(
      RaftHandle raft, Membership membership, LeadershipCheck check, PeerCalls forwarder) {
    public Leader {
      forwarder = forwarder.repeatable();
    }
  }

  private final Limits limits;
  private final Lessor lessor;
  private final Leader leader;
  private final CommittedWait committed;
  private final Timers timers;
  private final LongSupplier nanoClock;
  private final LongAdder renewed = new LongAdder();

  /// To the leader that was last asked. Callers replace it; one that loses the race is used once.
  private volatile @Nullable Batches batches;

  /// The keepalives of a leader's own clients, while they need a read-index round.
  private final RenewalBatches unconfirmed;

  private record Batches(
      List<String> urls, long term, RenewalBatches atOnce, RenewalBatches waiting) {}

  public LeaseRenewals(
      Limits limits,
      Lessor lessor,
      Leader leader,
      AppliedWaits appliedWaits,
      Timers timers,
      LongSupplier nanoClock) {
    this.limits = limits;
    this.lessor = lessor;
    this.leader = leader;
    this.committed = new CommittedWait(leader.raft(), appliedWaits, timers);
    this.timers = timers;
    this.nanoClock = nanoClock;
    this.unconfirmed =
        new RenewalBatches(
            (_, _, body, _, answer) -> serveBatch(body, answer),
            List.of(),
            LeaseRoutes.BATCH,
            timing(limits.electionTimeoutNanos() / 2));
  }

  /// All ids as a client lists them (LEASE-70).
  public List<Long> ids() {
    return lessor.ids();
  }

  /// Receives one outcome, on any thread.
  public interface KeepAliveCallback {
    /// @param ttlSeconds 0: no such lease (LEASE-42)
    void renewed(long ttlSeconds);

    void failed(EtcdException why);
  }

  /// Receives one outcome, on any thread.
  public interface TimeToLiveCallback {
    /// `found` false: no such lease (LEASE-63).
    void done(Lessor.TimeToLive timeToLive);

    void failed(EtcdException why);
  }

  /// Renews a lease (LEASE-41..43).
  public void keepAlive(long id, KeepAliveCallback callback) {
    new KeepAlive(id, callback).round();
  }

  private PeerCalls callsIn(long term) {
    return new TermCalls(
        leader.forwarder(), leader.raft(), term, timers, limits.electionTimeoutNanos() / 4);
  }

  private RenewalBatches.Timing timing(long resendNanos) {
    return new RenewalBatches.Timing(timers, resendNanos, limits.timeoutNanos() * 3 / 4);
  }

  private Batches batchesTo(Member member, long term) {
    List<String> urls = member.peerUrls();
    Batches known = batches;
    if (known == null || known.term() != term || !known.urls().equals(urls)) {
      PeerCalls calls = callsIn(term);
      long electionNanos = limits.electionTimeoutNanos();
      known =
          new Batches(
              urls,
              term,
              new RenewalBatches(calls, urls, LeaseRoutes.BATCH, timing(electionNanos / 2)),
              new RenewalBatches(
                  calls, urls, LeaseRoutes.WAITING_BATCH, timing(2 * electionNanos)));
      batches = known;
    }
    return known;
  }

  /// Asks for a lease's time to live (LEASE-61..65).
  public void timeToLive(long id, boolean withKeys, TimeToLiveCallback callback) {
    new Query(id, withKeys, callback).round();
  }

  /// Renewals done on this member as the leader, for metrics.
  public long renewedTotal() {
    return renewed.sum();
  }

  // ---- on the leader ----------------------------------------------------------------------------

  /// Steps of LEASE-50..54. `demoted` runs when this member may not lead any more.
  private void renewHere(long id, KeepAliveCallback callback, Runnable demoted) {
    leader
        .check()
        .confirm(
            () -> {
              if (limits.fast()) {
                renew(id, true, callback, demoted);
              } else {
                committed.await(() -> renew(id, false, callback, demoted), callback::failed);
              }
            },
            // An error would end the streams of keepalives at each transfer of leadership.
            demoted);
  }

  private void renew(long id, boolean mayWait, KeepAliveCallback callback, Runnable demoted) {
    lessor.renew(
        id,
        (outcome, ttl) -> {
          switch (outcome) {
            case RENEWED -> {
              renewed.increment();
              callback.renewed(ttl);
            }
            case NOT_PRIMARY -> demoted.run();
            case NOT_FOUND -> {
              if (mayWait) {
                committed.await(() -> renew(id, false, callback, demoted), callback::failed);
              } else {
                callback.renewed(0);
              }
            }
          }
        });
  }

  private void lookHere(long id, boolean withKeys, TimeToLiveCallback callback) {
    committed.await(
        () -> {
          if (lessor.awaitsTimeOf(id)) {
            var _ = timers.after(ROUND_PAUSE_NANOS, () -> lookHere(id, withKeys, callback));
            return;
          }
          Lessor.TimeToLive found = lessor.timeToLive(id, withKeys);
          if (found.primary() || !found.found()) {
            callback.done(found);
          } else {
            callback.failed(RpcError.LEADER_CHANGED.exception());
          }
        },
        callback::failed);
  }

  // ---- from wherever a client asks --------------------------------------------------------------

  /// A request that goes round until a leader answers it or its time is up.
  private abstract class Attempt {
    private final long deadlineNanos = nanoClock.getAsLong() + limits.timeoutNanos();
    private boolean sawLeader;

    abstract void here();

    abstract void forward(Member to, long term);

    abstract void fail(EtcdException why);

    abstract String path();

    abstract byte[] body();

    /// Whether the answer settles the request; anything else is worth another try (LEASE-92).
    abstract boolean settles(int status, byte[] body);

    final void round() {
      RaftView view = leader.raft().view();
      if (nanoClock.getAsLong() - deadlineNanos >= 0) {
        fail((sawLeader ? RpcError.TIMEOUT : RpcError.NO_LEADER).exception());
      } else if (view.isLeader()) {
        here();
      } else {
        Member member = view.hasLeader() ? leader.membership().member(view.leader()) : null;
        if (member == null) {
          again(limits.electionTimeoutNanos());
        } else {
          sawLeader = true;
          forward(member, view.term());
        }
      }
    }

    final void demoted() {
      sawLeader = true;
      again(ROUND_PAUSE_NANOS);
    }

    final void again(long pauseNanos) {
      var _ = timers.after(pauseNanos, this::round);
    }

    /// A request gets half of the time, so that another connection can still be tried.
    ///
    /// @param ended runs when the request needs no connection any more
    final void post(Member to, long term, Runnable ended) {
      long left = deadlineNanos - nanoClock.getAsLong();
      if (left <= 0 || leader.raft().view().term() != term) {
        ended.run();
        again(ROUND_PAUSE_NANOS);
        return;
      }
      callsIn(term)
          .post(
              to.peerUrls(),
              path(),
              body(),
              Math.min(left, limits.timeoutNanos() / 2),
              (status, body) -> {
                ended.run();
                if (!settles(status, body)) {
                  again(ROUND_PAUSE_NANOS);
                }
              });
    }
  }

  private final class KeepAlive extends Attempt {
    private final long id;
    private final KeepAliveCallback callback;

    KeepAlive(long id, KeepAliveCallback callback) {
      this.id = id;
      this.callback = callback;
    }

    @Override
    void here() {
      Runnable alone = () -> renewHere(id, callback, this::demoted);
      if (leader.check().needsQuorum()) {
        send(unconfirmed, alone);
      } else {
        alone.run();
      }
    }

    @Override
    void forward(Member to, long term) {
      Batches shared = batchesTo(to, term);
      RenewalBatches last = shared.waiting();
      Runnable alone =
          () ->
              last.beginAlone(
                  () -> post(to, term, () -> last.endAlone(next -> timers.after(0, next))));
      send(shared.atOnce(), () -> send(last, alone));
    }

    private void send(RenewalBatches route, Runnable nextRoute) {
      route.renew(
          id,
          ttlSeconds -> {
            if (ttlSeconds == RenewalBatches.FAILED) {
              demoted();
            } else if (ttlSeconds == RenewalBatches.NOT_RENEWED) {
              nextRoute.run();
            } else {
              callback.renewed(ttlSeconds == RenewalBatches.NOT_FOUND ? 0 : ttlSeconds);
            }
          });
    }

    @Override
    void fail(EtcdException why) {
      callback.failed(why);
    }

    @Override
    String path() {
      return LeaseRoutes.KEEP_ALIVE;
    }

    @Override
    byte[] body() {
      return LeaseKeepAliveRequest.newBuilder().setID(id).build().toByteArray();
    }

    @Override
    boolean settles(int status, byte[] body) {
      if (status == 404) {
        callback.renewed(0);
        return true;
      }
      if (status != 200) {
        return false;
      }
      try {
        callback.renewed(LeaseKeepAliveResponse.parseFrom(body).getTTL());
        return true;
      } catch (InvalidProtocolBufferException e) {
        return false;
      }
    }
  }

  private final class Query extends Attempt {
    private final long id;
    private final boolean withKeys;
    private final TimeToLiveCallback callback;

    Query(long id, boolean withKeys, TimeToLiveCallback callback) {
      this.id = id;
      this.withKeys = withKeys;
      this.callback = callback;
    }

    @Override
    void here() {
      lookHere(id, withKeys, callback);
    }

    @Override
    void forward(Member to, long term) {
      post(to, term, () -> {});
    }

    @Override
    void fail(EtcdException why) {
      callback.failed(why);
    }

    @Override
    String path() {
      return LeaseRoutes.INTERNAL;
    }

    @Override
    byte[] body() {
      return LeaseInternalRequest.newBuilder()
          .setLeaseTimeToLiveRequest(
              LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(withKeys))
          .build()
          .toByteArray();
    }

    @Override
    boolean settles(int status, byte[] body) {
      if (status == 404) {
        callback.done(new Lessor.TimeToLive(false, false, 0, -1, List.of()));
        return true;
      }
      if (status != 200) {
        return false;
      }
      try {
        var found = LeaseInternalResponse.parseFrom(body).getLeaseTimeToLiveResponse();
        callback.done(
            new Lessor.TimeToLive(
                true, true, found.getGrantedTTL(), found.getTTL(), found.getKeysList()));
        return true;
      } catch (InvalidProtocolBufferException e) {
        return false;
      }
    }
  }

  // ---- for the peer port ------------------------------------------------------------------------

  /// Serves a forwarded keepalive (LEASE-90, LEASE-91).
  public void serveKeepAlive(byte[] body, PeerCalls.Answer answer) {
    long id;
    try {
      id = LeaseKeepAliveRequest.parseFrom(body).getID();
    } catch (InvalidProtocolBufferException e) {
      answer.done(400, PeerAnswers.text("error unmarshalling request"));
      return;
    }
    renewHere(
        id,
        new KeepAliveCallback() {
          @Override
          public void renewed(long ttlSeconds) {
            if (ttlSeconds == 0) {
              answer.done(404, PeerAnswers.text(RpcError.LEASE_NOT_FOUND.text()));
            } else {
              answer.done(200, PeerAnswers.keepAlive(id, ttlSeconds));
            }
          }

          @Override
          public void failed(EtcdException why) {
            answer.done(PeerAnswers.status(why), PeerAnswers.text(why.text()));
          }
        },
        () -> answer.done(400, PeerAnswers.text(RpcError.NOT_PRIMARY_LESSOR.text())));
  }

  /// Serves [LeaseRoutes#BATCH].
  public void serveBatch(byte[] body, PeerCalls.Answer answer) {
    confirmBatch(
        body, answer, () -> answer.done(200, RenewalBatches.answer(body, this::renewAtOnce)));
  }

  /// Serves [LeaseRoutes#WAITING_BATCH].
  void serveWaitingBatch(byte[] body, PeerCalls.Answer answer) {
    confirmBatch(
        body,
        answer,
        () ->
            WaitingBatch.serve(
                body, this::renewWaiting, timers, limits.electionTimeoutNanos(), answer));
  }

  private void renewWaiting(long id, LongConsumer outcome) {
    renew(
        id,
        true,
        new KeepAliveCallback() {
          @Override
          public void renewed(long ttlSeconds) {
            outcome.accept(ttlSeconds == 0 ? RenewalBatches.NOT_FOUND : ttlSeconds);
          }

          @Override
          public void failed(EtcdException why) {
            outcome.accept(RenewalBatches.FAILED);
          }
        },
        () -> outcome.accept(RenewalBatches.FAILED));
  }

  /// Runs `renew` once this member is known to be the primary, or else refuses the batch.
  private void confirmBatch(byte[] body, PeerCalls.Answer answer, Runnable renew) {
    if (!RenewalBatches.isRequest(body)) {
      answer.done(400, PeerAnswers.text("error unmarshalling request"));
      return;
    }
    Runnable refuse = () -> answer.done(400, PeerAnswers.text(RpcError.NOT_PRIMARY_LESSOR.text()));
    Runnable renewAll = () -> (lessor.isPrimary() ? renew : refuse).run();
    if (leader.check().needsQuorum()) {
      // Only the response depends on the quorum. The leases must not expire during that round.
      var _ = RenewalBatches.answer(body, lessor::renewAtOnce);
    }
    leader
        .check()
        .confirm(
            limits.fast() ? renewAll : () -> committed.await(renewAll, _ -> refuse.run()), refuse);
  }

  private long renewAtOnce(long id) {
    long ttlSeconds = lessor.renewAtOnce(id);
    if (ttlSeconds > 0) {
      renewed.increment();
    }
    return ttlSeconds;
  }

  /// Serves a forwarded time-to-live query (LEASE-90, LEASE-91).
  public void serveInternal(byte[] body, PeerCalls.Answer answer) {
    LeaseTimeToLiveRequest request;
    try {
      request = LeaseInternalRequest.parseFrom(body).getLeaseTimeToLiveRequest();
    } catch (InvalidProtocolBufferException e) {
      answer.done(400, PeerAnswers.text("error unmarshalling request"));
      return;
    }
    lookHere(
        request.getID(),
        request.getKeys(),
        new TimeToLiveCallback() {
          @Override
          public void done(Lessor.TimeToLive found) {
            if (!found.found()) {
              answer.done(404, PeerAnswers.text(RpcError.LEASE_NOT_FOUND.text()));
            } else {
              answer.done(200, PeerAnswers.timeToLive(request.getID(), found));
            }
          }

          @Override
          public void failed(EtcdException why) {
            answer.done(PeerAnswers.status(why), PeerAnswers.text(why.text()));
          }
        });
  }
}
