package dev.etcdj.core.service.kv;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Chooses one key to represent a transaction, for example in admission control and request
/// reports.
public final class TxnKey {
  private TxnKey() {}

  /// Returns the key of the transaction's first put or delete. Without one, returns the key of the
  /// first range, or else of the first comparison. Returns an empty key for an empty transaction.
  public static ByteString of(TxnRequest txn) {
    ByteString key = firstKey(txn, true);
    if (key == null) {
      key = firstKey(txn, false);
    }
    if (key != null) {
      return key;
    }
    return txn.getCompareCount() > 0 ? txn.getCompare(0).getKey() : ByteString.EMPTY;
  }

  private static @Nullable ByteString firstKey(TxnRequest txn, boolean write) {
    ByteString key = firstKey(txn.getSuccessList(), write);
    return key != null ? key : firstKey(txn.getFailureList(), write);
  }

  private static @Nullable ByteString firstKey(List<RequestOp> ops, boolean write) {
    for (RequestOp op : ops) {
      ByteString key =
          switch (op.getRequestCase()) {
            case REQUEST_PUT -> op.getRequestPut().getKey();
            case REQUEST_DELETE_RANGE -> op.getRequestDeleteRange().getKey();
            case REQUEST_RANGE -> write ? null : op.getRequestRange().getKey();
            case REQUEST_TXN -> firstKey(op.getRequestTxn(), write);
            case REQUEST_NOT_SET -> null;
          };
      if (key != null) {
        return key;
      }
    }
    return null;
  }
}
