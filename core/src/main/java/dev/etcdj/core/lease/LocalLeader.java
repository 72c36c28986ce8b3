package dev.etcdj.core.lease;

import dev.etcdj.core.consensus.read.CommittedWait;
import dev.etcdj.core.lease.LeaseOutcome.Found;
import dev.etcdj.core.lease.LeaseOutcome.NotFound;
import dev.etcdj.core.lease.LeaseOutcome.Unavailable;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/// Renews leases and reports their time to live while this member is the leader (LEASE-50..54,
/// LEASE-61). The requests come from this member's clients and from followers. If a renewal would
/// have to wait for a revoke or for a checkpoint reset, the outcome is [Unavailable] and the caller
/// retries. Thread-safe and non-blocking.
public final class LocalLeader implements LeaseLeader {
  private final Lessor lessor;
  private final LeadershipCheck leadership;
  private final CommittedWait committed;
  private final boolean fastKeepAlive;
  private final LongAdder renewed = new LongAdder();

  /// @param fastKeepAlive whether the renewal of an existing lease is acknowledged without waiting
  ///     until all committed entries are applied
  public LocalLeader(
      Lessor lessor, LeadershipCheck leadership, CommittedWait committed, boolean fastKeepAlive) {
    this.lessor = lessor;
    this.leadership = leadership;
    this.committed = committed;
    this.fastKeepAlive = fastKeepAlive;
  }

  @Override
  public void renew(long id, Consumer<LeaseOutcome<Renewal>> done) {
    renewAll(List.of(id), outcomes -> done.accept(outcomes.getFirst()));
  }

  /// Renews several leases with one leadership check.
  ///
  /// @param done receives the outcomes in the order of `ids`
  void renewAll(List<Long> ids, Consumer<List<LeaseOutcome<Renewal>>> done) {
    if (leadership.needsQuorum()) {
      // Confirming leadership with a quorum takes a network round trip. Extend the leases first, so
      // that they do not expire meanwhile. Only the response has to wait for the quorum.
      var _ = extend(ids);
    }
    leadership.confirm(
        () -> renewConfirmed(ids, done),
        () ->
            done.accept(
                Collections.nCopies(ids.size(), new Unavailable<>(RpcError.NOT_PRIMARY_LESSOR))));
  }

  private void renewConfirmed(List<Long> ids, Consumer<List<LeaseOutcome<Renewal>>> done) {
    List<LeaseOutcome<Renewal>> outcomes = extend(ids);
    if (outcomes.stream().noneMatch(this::needsApply)) {
      done.accept(countRenewals(outcomes));
      return;
    }
    committed.await(
        () -> done.accept(countRenewals(extend(ids))),
        _ -> {
          outcomes.replaceAll(
              outcome ->
                  needsApply(outcome)
                      ? new Unavailable<>(RpcError.TIMEOUT_WAIT_APPLIED_INDEX)
                      : outcome);
          done.accept(countRenewals(outcomes));
        });
  }

  /// Whether to wait until all committed entries are applied, and then renew the lease again
  /// (LEASE-50). Always true if `fastKeepAlive` is off. Otherwise true only if the lease was not
  /// found: the lease may be missing only because a follower answered the client's grant request
  /// before this leader applied the grant.
  private boolean needsApply(LeaseOutcome<Renewal> outcome) {
    return !fastKeepAlive || outcome instanceof NotFound;
  }

  private List<LeaseOutcome<Renewal>> extend(List<Long> ids) {
    List<LeaseOutcome<Renewal>> outcomes = new ArrayList<>(ids.size());
    for (long id : ids) {
      outcomes.add(lessor.renew(id));
    }
    return outcomes;
  }

  private List<LeaseOutcome<Renewal>> countRenewals(List<LeaseOutcome<Renewal>> outcomes) {
    for (LeaseOutcome<Renewal> outcome : outcomes) {
      if (outcome instanceof Found) {
        renewed.increment();
      }
    }
    return outcomes;
  }

  @Override
  public void timeToLive(
      long id, boolean withKeys, Consumer<LeaseOutcome<Lessor.TimeToLive>> done) {
    committed.await(
        () -> done.accept(lookUp(id, withKeys)),
        _ -> done.accept(new Unavailable<>(RpcError.TIMEOUT_WAIT_APPLIED_INDEX)));
  }

  private LeaseOutcome<Lessor.TimeToLive> lookUp(long id, boolean withKeys) {
    if (lessor.awaitsRemainingTime(id)) {
      return new Unavailable<>(RpcError.LEADER_CHANGED);
    }
    Lessor.TimeToLive lease = lessor.timeToLive(id, withKeys);
    if (!lease.found()) {
      return new NotFound<>();
    }
    return lease.primary() ? new Found<>(lease) : new Unavailable<>(RpcError.LEADER_CHANGED);
  }

  long listingBytes(long id) {
    return lessor.listingBytes(id);
  }

  List<Long> ids() {
    return lessor.ids();
  }

  long renewedTotal() {
    return renewed.sum();
  }
}
