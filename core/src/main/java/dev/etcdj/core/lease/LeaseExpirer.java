package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/// Revokes what has expired, on the leader (LEASE-35..37): looks every half second, confirms that
/// it leads, proposes ordinary revokes. At most so many are under way; each that is done makes
/// room for the next at once, so leases that fall due together do not wait for later looks.
public final class LeaseExpirer {
  private static final long LOOK_NANOS = 500_000_000L;
  private static final int MAX_UNDER_WAY = 128;

  private final Lessor lessor;
  private final LeadershipCheck leadership;
  private final Proposer proposer;
  private final Supplier<AuthInfo> member;
  private final long offerAgainNanos;
  private final AtomicInteger underWay = new AtomicInteger();
  private final LongAdder expired = new LongAdder();

  /// @param member on whose behalf leases are revoked: apply asks for permission (AUTH-45)
  /// @param offerAgainNanos after which a revoke that did not come is proposed again (LEASE-37)
  public LeaseExpirer(
      Lessor lessor,
      LeadershipCheck leadership,
      Proposer proposer,
      Supplier<AuthInfo> member,
      long offerAgainNanos) {
    this.lessor = lessor;
    this.leadership = leadership;
    this.proposer = proposer;
    this.member = member;
    this.offerAgainNanos = offerAgainNanos;
  }

  /// Begins to look from `timers`.
  public void start(Timers timers) {
    timers.every(LOOK_NANOS, this::look);
  }

  void look() {
    if (lessor.hasOverdue()) {
      leadership.confirm(this::revokeOverdue, () -> {});
    }
  }

  private void revokeOverdue() {
    // Read first: what was overdue in a term that has ended is not to be revoked in the next.
    long term = leadership.term();
    List<Long> overdue = lessor.takeOverdue(MAX_UNDER_WAY - underWay.get(), offerAgainNanos);
    expired.add(overdue.size());
    for (long id : overdue) {
      underWay.incrementAndGet();
      byte[] request = LeaseRevokeRequest.newBuilder().setID(id).build().toByteArray();
      var _ =
          proposer.proposeAsLeader(
              new Command.LeaseRevoke(id),
              InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER,
              request,
              member.get(),
              term,
              _ -> revoked());
    }
  }

  /// Leases found overdue on this member, for metrics.
  public long expiredTotal() {
    return expired.sum();
  }

  /// Goes on when half of the room is free again, so that a look is shared by many.
  private void revoked() {
    if (underWay.decrementAndGet() == MAX_UNDER_WAY / 2) {
      look();
    }
  }
}
