package dev.etcdj.server.member;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.server.config.TimingConfig;
import dev.etcdj.server.member.metrics.Metrics;
import dev.etcdj.server.member.replica.ReplicaListener;
import dev.etcdj.server.member.tracing.RequestTracing;
import dev.etcdj.server.statemachine.apply.ApplyListener;
import dev.etcdj.server.statemachine.state.LeaseListener;
import dev.etcdj.wal.WalWriter;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Carries what happens in a replica to the member's metrics, and its end to the member.
record ReplicaEvents(
    RunningMember member,
    Metrics metrics,
    MemberMetrics memberMetrics,
    TimingConfig timing,
    @Nullable RequestTracing tracing,
    LongSupplier nanoClock)
    implements ReplicaListener {
  @Override
  public WalWriter.WalMetrics walMetrics() {
    return memberMetrics;
  }

  @Override
  public KvStore.EventSink events(KvStore.EventSink next) {
    return memberMetrics.counting(next);
  }

  @Override
  public LeaseListener leases(LeaseListener next) {
    return memberMetrics.counting(next);
  }

  @Override
  public StoreMetrics storeMetrics() {
    return memberMetrics;
  }

  @Override
  public ApplyListener applied() {
    StageClock stages =
        new StageClock(
            metrics.server(), nanoClock, timing.slowApplyNanos(), timing.slowRequestNanos());
    return tracing == null ? stages : tracing.stages(stages);
  }

  @Override
  public BooleanSupplier commits(BooleanSupplier work) {
    return memberMetrics.timing(work, nanoClock);
  }

  @Override
  public void snapshotSaved(long collectNanos, long commitNanos) {
    memberMetrics.snapshotSaved(collectNanos, commitNanos);
  }

  @Override
  public void termBegan() {
    member.termBegan();
  }

  @Override
  public void removed() {
    member.removed();
  }

  @Override
  public void failed(Throwable cause) {
    member.fail(cause);
  }
}
