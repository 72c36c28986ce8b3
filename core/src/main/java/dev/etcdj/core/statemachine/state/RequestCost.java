package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.List;

/// Computes the cost of a request, which is the number of bytes that the request counts against the
/// storage quota (KV-121).
public final class RequestCost {
  /// The bytes that a lease grant counts against the storage quota.
  public static final long LEASE_BYTES = 64;

  /// The bytes that each put counts against the storage quota, in addition to its key and value.
  private static final long PUT_OVERHEAD_BYTES = 256;

  private RequestCost() {}

  /// Returns the bytes that a put with a key and a value of these lengths counts against the
  /// storage quota.
  public static long ofPut(int keyBytes, int valueBytes) {
    return PUT_OVERHEAD_BYTES + keyBytes + valueBytes;
  }

  public static long of(TxnOp.Put put) {
    return ofPut(put.key().size(), put.value().size());
  }

  /// Returns the bytes that `txn` counts against the storage quota. That is the larger of the costs
  /// of its two branches, including their nested transactions.
  public static long of(Txn txn) {
    return Math.max(of(txn.success()), of(txn.failure()));
  }

  private static long of(List<TxnOp> ops) {
    long cost = 0;
    for (TxnOp op : ops) {
      cost +=
          switch (op) {
            case TxnOp.Put put -> of(put);
            case TxnOp.Nested nested -> of(nested.txn());
            case TxnOp.Range _, TxnOp.DeleteRange _ -> 0;
          };
    }
    return cost;
  }
}
