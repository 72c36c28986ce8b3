package dev.etcdj.server.member;

import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.core.statemachine.state.LeaseListener;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.server.member.core.CoreListener;
import dev.etcdj.server.observability.history.DeleteCounter;
import dev.etcdj.server.observability.tracing.RequestTracing;
import dev.etcdj.wal.WalWriter;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Passes the events of a core to the member's metrics and lifecycle.
record CoreEvents(
    MemberLifecycle lifecycle,
    Runnable onTermBegan,
    Runnable onRemoved,
    MemberMetrics memberMetrics,
    StageClock stages,
    DeleteCounter deletes,
    @Nullable RequestTracing tracing,
    LongSupplier nanoClock)
    implements CoreListener {
  @Override
  public WalWriter.WalMetrics walMetrics() {
    return memberMetrics;
  }

  @Override
  public KvStore.EventSink wrapEventSink(KvStore.EventSink next) {
    return deletes.before(memberMetrics.counting(next));
  }

  @Override
  public LeaseListener wrapLeaseListener(LeaseListener next) {
    return memberMetrics.counting(next);
  }

  @Override
  public StoreMetrics storeMetrics() {
    return memberMetrics;
  }

  @Override
  public ApplyListener applyListener() {
    return deletes.around(tracing == null ? stages : tracing.stages(stages));
  }

  @Override
  public BooleanSupplier wrapBackendWork(BooleanSupplier work) {
    return memberMetrics.timing(work, nanoClock);
  }

  @Override
  public void snapshotSaved(long collectNanos, long commitNanos) {
    memberMetrics.snapshotSaved(collectNanos, commitNanos);
  }

  @Override
  public void termBegan() {
    onTermBegan.run();
  }

  @Override
  public void removed() {
    onRemoved.run();
  }

  @Override
  public void failed(Throwable cause) {
    lifecycle.fail(cause);
  }
}
