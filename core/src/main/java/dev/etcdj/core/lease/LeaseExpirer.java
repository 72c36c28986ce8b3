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

/// Revokes expired leases on the leader (LEASE-35..37). It polls every half second, confirms that
/// this member is the leader, and proposes ordinary revokes. The number of revokes in flight is
/// limited. Completed revokes trigger the next ones, so leases that expire together do not wait for
/// later polls.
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

  /// @param principal the user that revokes the leases; applying a revoke checks its permissions
  ///     (AUTH-45)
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
    // The term is read first, so that a lease that was overdue in one term is not revoked in the
    // next.
    long term = leadership.term();
    List<Long> overdue = lessor.takeOverdue(MAX_IN_FLIGHT - inFlight.get(), retryNanos);
    expired.add(overdue.size());
    for (long id : overdue) {
      inFlight.incrementAndGet();
      byte[] request = LeaseRevokeRequest.newBuilder().setID(id).build().toByteArray();
      var _ =
          proposer.proposeAsLeader(
              new Command.LeaseRevoke(id),
              InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER,
              request,
              principal.get(),
              term,
              _ -> onRevokeCompleted());
    }
  }

  /// How many times this member has found a lease overdue, for metrics.
  public long expiredTotal() {
    return expired.sum();
  }

  /// Polls again when half of the capacity is free, so that one poll starts many revokes.
  private void onRevokeCompleted() {
    if (inFlight.decrementAndGet() == MAX_IN_FLIGHT / 2) {
      poll();
    }
  }
}
