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

/// Renews leases and reports their time to live on the leader, for its own clients and for other
/// members (LEASE-50..54, LEASE-61). It does not wait for a pending revoke or checkpoint reset; the
/// caller retries instead. Thread-safe and non-blocking.
public final class LocalLeader implements LeaseLeader {
  private final Lessor lessor;
  private final LeadershipCheck leadership;
  private final CommittedWait committed;
  private final boolean fastKeepAlive;
  private final LongAdder renewed = new LongAdder();

  /// @param fastKeepAlive whether a known lease is renewed without waiting for the committed
  ///     entries to be applied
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

  /// @param done receives the outcomes in the order of `ids`
  void renewAll(List<Long> ids, Consumer<List<LeaseOutcome<Renewal>>> done) {
    if (leadership.needsQuorum()) {
      // The leases are extended first, so that they do not expire during the read-index round. Only
      // the response has to wait for the quorum.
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

  /// A follower may have acknowledged a grant that this member has not applied yet (LEASE-50).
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

  List<Long> ids() {
    return lessor.ids();
  }

  long renewedTotal() {
    return renewed.sum();
  }
}
