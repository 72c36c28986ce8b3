package dev.etcdj.mvcc;

import java.util.List;

/// Answer to a transaction that only reads, with its keys and values left in the store.
///
/// Its ranges share one view of the backend: close it soon, and none of them by itself. One thread
/// at a time.
public final class TxnView implements AutoCloseable {
  private final SnapshotReadTxn reading;
  private final boolean succeeded;
  private final List<RangeView> ranges;

  TxnView(SnapshotReadTxn reading, boolean succeeded, List<RangeView> ranges) {
    this.reading = reading;
    this.succeeded = succeeded;
    this.ranges = ranges;
  }

  /// The store's revision when it was read.
  public long revision() {
    return reading.revision();
  }

  /// Whether all comparisons held.
  public boolean succeeded() {
    return succeeded;
  }

  /// The answers of the branch that was taken, in its order.
  public List<RangeView> ranges() {
    return ranges;
  }

  @Override
  public void close() {
    reading.close();
  }
}
