package dev.etcdj.server.admission.policy;

import dev.etcdj.core.pipeline.StoreRead;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.txn.RangeCost;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnCompare;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.List;

/// Tells reads that an event loop may do itself from those that would keep it from other clients.
final class ReadSize {
  /// A read of no more keys is done on the event loop.
  private static final int SMALL_RANGE_KEYS = 1_000;

  /// So is one that walks no more of the index for its count.
  private static final int COUNTED_KEYS = 100_000;

  /// And so is one whose values are about this long together.
  static final long SMALL_BYTES = 2 << 20;

  /// In a store that may be cold, each key can cost the loop a read from the disk.
  private static final int SMALL_COLD_KEYS = 8;

  private ReadSize() {}

  /// Whether the read touches few keys for sure.
  ///
  /// @param cold see [ReadScheduler]
  static boolean isSmall(KvStore kv, StoreRead read, boolean cold) {
    return switch (read) {
      case StoreRead.OfRange range ->
          range.query().rangeEnd().isEmpty() || share(kv, range.query(), cold) <= 1;
      case StoreRead.OfTxn txn -> isSmall(kv, txn.txn(), cold);
    };
  }

  /// Whether a transaction that only reads does so, whichever branch it takes.
  private static boolean isSmall(KvStore kv, Txn txn, boolean cold) {
    double shares = 0;
    for (TxnCompare compare : txn.compare()) {
      if (!compare.rangeEnd().isEmpty()) {
        shares += share(kv, RangeQuery.of(compare.key(), compare.rangeEnd()), cold);
      }
    }
    return shares <= 1 && isSmall(kv, txn.success(), cold) && isSmall(kv, txn.failure(), cold);
  }

  /// Whether the ranges of a transaction's branch do so together.
  private static boolean isSmall(KvStore kv, List<TxnOp> ops, boolean cold) {
    double shares = 0;
    for (TxnOp op : ops) {
      if (op instanceof TxnOp.Range range) {
        shares += share(kv, range.query(), cold);
      }
    }
    return shares <= 1;
  }

  /// The read's part of what an event loop may do, by the limit that it comes closest to.
  private static double share(KvStore kv, RangeQuery query, boolean cold) {
    RangeCost cost = kv.estimate(query);
    double keys = cost.keys();
    double bytes = query.keysOnly() ? 0 : keys * kv.bytesPerVersion();
    return Math.max(
        Math.max(
            keys / (cold ? SMALL_COLD_KEYS : SMALL_RANGE_KEYS),
            (double) cost.countedKeys() / COUNTED_KEYS),
        bytes / SMALL_BYTES);
  }
}
