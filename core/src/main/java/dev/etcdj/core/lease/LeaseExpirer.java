package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/// Revokes expired leases on the leader (LEASE-35..37). Every half second it checks for expired
/// leases, confirms that this member is the leader, and proposes a `LeaseRevoke` for each. The
/// number of revokes in flight is limited. When half of that limit is free again, it checks again
/// at once, so that many leases that expire together are revoked without delay.
public final class LeaseExpirer {
  private static final long POLL_INTERVAL_NANOS = 500_000_000L;
  private static final int MAX_IN_FLIGHT = 128;

  private final Lessor lessor;
  private final LeadershipCheck leadership;
  private final Proposer proposer;
  private final Supplier<AuthInfo> principal;
  private final long retryNanos;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final LongAdder expired = new LongAdder();

  /// @param principal the user on whose behalf leases are revoked; this user's permissions are
  ///     checked when a revoke is applied (AUTH-45)
  /// @param retryNanos the time after which a revoke that was not applied is retried (LEASE-37)
  public LeaseExpirer(
      Lessor lessor,
      LeadershipCheck leadership,
      Proposer proposer,
      Supplier<AuthInfo> principal,
      long retryNanos) {
    this.lessor = lessor;
    this.leadership = leadership;
    this.proposer = proposer;
    this.principal = principal;
    this.retryNanos = retryNanos;
  }

  /// Starts polling for expired leases on `timers`.
  public void start(Timers timers) {
    timers.every(POLL_INTERVAL_NANOS, this::poll);
  }

  void poll() {
    if (lessor.hasOverdue()) {
      leadership.confirm(this::revokeOverdue, () -> {});
    }
  }

  private void revokeOverdue() {
    // A revoke is proposed only if this member still leads in `term`. The term is read before the
    // expired leases, so that a lease that expired in one term is not revoked in a later term, in
    // which the lease may have a new deadline.
    long term = leadership.term();
    List<Long> overdue = lessor.takeOverdue(MAX_IN_FLIGHT - inFlight.get(), retryNanos);
    expired.add(overdue.size());
    for (long id : overdue) {
      inFlight.incrementAndGet();
      LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(id).build();
      var _ =
          proposer.proposeAsLeader(
              InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER,
              request,
              principal.get(),
              term,
              _ -> onRevokeCompleted());
    }
  }

  /// Returns how many times this member has found an expired lease, for metrics. A lease counts
  /// again each time its revoke is retried.
  public long expiredTotal() {
    return expired.sum();
  }

  /// Checks for more expired leases when the number of revokes in flight has dropped to half of the
  /// limit. Waiting until then lets one leadership check cover many revokes.
  private void onRevokeCompleted() {
    if (inFlight.decrementAndGet() == MAX_IN_FLIGHT / 2) {
      poll();
    }
  }
}
