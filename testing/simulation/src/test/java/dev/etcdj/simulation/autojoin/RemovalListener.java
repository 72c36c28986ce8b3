package dev.etcdj.simulation.autojoin;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreMetrics;
import dev.etcdj.server.member.replica.ReplicaListener;
import dev.etcdj.server.statemachine.apply.ApplyListener;
import dev.etcdj.server.statemachine.state.LeaseListener;
import dev.etcdj.simulation.check.Broken;
import dev.etcdj.wal.WalWriter;
import java.util.function.BooleanSupplier;

/// Passes on that a replica was removed, fails the run if it fails, and ignores the rest.
record RemovalListener(Runnable onRemoved) implements ReplicaListener, WalWriter.WalMetrics {
  @Override
  public void removed() {
    onRemoved.run();
  }

  @Override
  public void failed(Throwable cause) {
    throw new Broken("the product's own invariants", cause);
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
  public KvStore.EventSink events(KvStore.EventSink next) {
    return next;
  }

  @Override
  public LeaseListener leases(LeaseListener next) {
    return next;
  }

  @Override
  public StoreMetrics storeMetrics() {
    return StoreMetrics.NONE;
  }

  @Override
  public void snapshotSaved(long collectNanos, long commitNanos) {}

  @Override
  public ApplyListener applied() {
    return ApplyListener.NONE;
  }

  @Override
  public BooleanSupplier commits(BooleanSupplier work) {
    return work;
  }

  @Override
  public void termBegan() {}
}
