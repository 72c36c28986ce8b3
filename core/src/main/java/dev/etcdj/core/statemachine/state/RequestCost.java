package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.List;

/// Computes the bytes that a request counts against the quota (KV-121).
public final class RequestCost {
  /// The cost of a lease grant.
  public static final long LEASE_BYTES = 64;

  /// The cost of each put in addition to its key and value.
  private static final long PUT_OVERHEAD_BYTES = 256;

  private RequestCost() {}

  /// Returns the cost of a put with a key and a value of these lengths.
  public static long ofPut(int keyBytes, int valueBytes) {
    return PUT_OVERHEAD_BYTES + keyBytes + valueBytes;
  }

  public static long of(TxnOp.Put put) {
    return ofPut(put.key().size(), put.value().size());
  }

  /// Returns the cost of the more expensive branch, including its nested transactions.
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
