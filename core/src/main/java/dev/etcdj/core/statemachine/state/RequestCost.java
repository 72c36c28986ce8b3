package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnOp;
import java.util.List;

/// Bytes that a request counts against the quota (KV-121).
public final class RequestCost {
  /// Of a lease.
  public static final long LEASE_BYTES = 64;

  /// Of each put besides key and value.
  private static final long PUT_OVERHEAD_BYTES = 256;

  private RequestCost() {}

  /// Of a put with a key and a value of these lengths.
  public static long ofPut(int keyBytes, int valueBytes) {
    return PUT_OVERHEAD_BYTES + keyBytes + valueBytes;
  }

  /// Of a put.
  public static long of(TxnOp.Put put) {
    return ofPut(put.key().size(), put.value().size());
  }

  /// The larger branch's bytes, nested transactions included.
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
