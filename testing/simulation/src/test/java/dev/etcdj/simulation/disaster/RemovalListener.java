package dev.etcdj.simulation.disaster;

import dev.etcdj.core.statemachine.apply.ApplyListener;
import dev.etcdj.core.statemachine.state.LeaseListener;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.server.member.assembly.MemberListener;
import dev.etcdj.wal.WalWriter;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Passes on that a member was removed or has failed, and ignores the rest.
record RemovalListener(Runnable onRemoved, Consumer<Throwable> onFailed)
    implements MemberListener, WalWriter.WalMetrics {
  @Override
  public void removed() {
    onRemoved.run();
  }

  @Override
  public void failed(Throwable cause) {
    onFailed.accept(cause);
  }

  @Override
  public WalWriter.WalMetrics walMetrics() {
    return this;
  }

  @Override
  public void fsynced(long nanos) {}

  @Override
  public void wrote(long bytes, long nanos) {}

  @Override
  public KvStore.EventSink wrapEventSink(KvStore.EventSink next) {
    return next;
  }

  @Override
  public LeaseListener wrapLeaseListener(LeaseListener next) {
    return next;
  }

  @Override
  public StoreMetrics storeMetrics() {
    return StoreMetrics.NONE;
  }

  @Override
  public void snapshotSaved(long collectNanos, long commitNanos) {}

  @Override
  public ApplyListener applyListener() {
    return ApplyListener.NONE;
  }

  @Override
  public BooleanSupplier wrapBackendWork(BooleanSupplier work) {
    return work;
  }

  @Override
  public void termBegan() {}
}
