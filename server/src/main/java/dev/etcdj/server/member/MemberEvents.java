package dev.etcdj.server.member;

import dev.etcdj.core.statemachine.apply.AppliedEntry;
import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.core.statemachine.state.LeaseListener;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.server.member.assembly.MemberListener;
import dev.etcdj.server.observability.history.DeleteCounter;
import dev.etcdj.wal.WalWriter;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Passes the events of a core to the metrics, to the lifecycle, and to the listeners that features
/// register. They register before any agent runs, so they miss no event.
final class MemberEvents implements MemberListener {
  final DeleteCounter deletes = new DeleteCounter();
  private final List<Runnable> termListeners = new CopyOnWriteArrayList<>();
  private final List<Runnable> removalListeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<AppliedEntry>> ownEntryListeners = new CopyOnWriteArrayList<>();
  private final MemberContext context;
  private final Observability observability;
  private final MemberMetrics memberMetrics;

  MemberEvents(MemberContext context, Observability observability) {
    this.context = context;
    this.observability = observability;
    this.memberMetrics = observability.memberMetrics;
  }

  void onTermBegan(Runnable listener) {
    termListeners.add(listener);
  }

  void onRemoved(Runnable listener) {
    removalListeners.add(listener);
  }

  /// Calls `listener` on the apply loop for each entry that this member proposed without a client.
  void onOwnEntryApplied(Consumer<AppliedEntry> listener) {
    ownEntryListeners.add(listener);
  }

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
    StageClock stages =
        new StageClock(
            observability.metrics.server(),
            context.nanoClock(),
            context.config().timing().slowApplyNanos(),
            this::ownEntryApplied);
    return deletes.around(observability.traced(stages));
  }

  private void ownEntryApplied(AppliedEntry entry) {
    for (Consumer<AppliedEntry> listener : ownEntryListeners) {
      listener.accept(entry);
    }
  }

  @Override
  public BooleanSupplier wrapBackendWork(BooleanSupplier work) {
    return memberMetrics.timing(work, context.nanoClock());
  }

  @Override
  public void snapshotSaved(long collectNanos, long commitNanos) {
    memberMetrics.snapshotSaved(collectNanos, commitNanos);
  }

  @Override
  public void termBegan() {
    for (Runnable listener : termListeners) {
      listener.run();
    }
  }

  @Override
  public void removed() {
    removalListeners.forEach(Runnable::run);
  }

  @Override
  public void failed(Throwable cause) {
    context.lifecycle().fail(cause);
  }
}
