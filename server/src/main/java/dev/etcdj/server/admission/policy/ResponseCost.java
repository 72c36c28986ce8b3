package dev.etcdj.server.admission.policy;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import java.util.List;

/// Estimates the heap of the key-values that a write returns: `prev_kv`, and the ranges of a
/// transaction. One instance serves one estimate.
final class ResponseCost {
  /// The event loop reads at most about this much for one estimate.
  private static final long MAX_READ_BYTES = 2 << 20;

  /// A range of more keys is estimated from the mean size of the store's values.
  private static final int MAX_READ_KEYS = 16;

  /// The header of a key-value's array, and its slot in the result's list.
  private static final long OVERHEAD_BYTES = 24;

  /// A key without its value is taken to be no longer than this.
  private static final long KEY_ONLY_BYTES = 256;

  private final KvStore kv;
  private final long maxValueBytes;
  private long readBudget;

  /// @param readsStore whether small ranges are read for their real size; else each counts as the
  ///     largest value that a request can hold
  ResponseCost(KvStore kv, long maxRequestBytes, boolean readsStore) {
    this.kv = kv;
    this.maxValueBytes = maxRequestBytes;
    this.readBudget = readsStore ? MAX_READ_BYTES : 0;
  }

  /// Returns 0 for a request whose response holds no key-values.
  long of(MessageLite request) {
    return switch (request) {
      case PutRequest put -> of(put);
      case DeleteRangeRequest delete -> of(delete);
      case TxnRequest txn -> of(txn);
      default -> 0;
    };
  }

  /// Returns the heap that `result` takes beyond the size of its response.
  static long overheadBytes(OpResult result) {
    return switch (result) {
      case OpResult.Put _ -> 0;
      case OpResult.Range range -> OVERHEAD_BYTES * range.result().kvs().size();
      case OpResult.DeleteRange delete -> OVERHEAD_BYTES * delete.prevKvs().size();
      case OpResult.Nested txn -> {
        long bytes = 0;
        for (OpResult each : txn.responses()) {
          bytes += overheadBytes(each);
        }
        yield bytes;
      }
    };
  }

  private long of(PutRequest put) {
    return put.getPrevKv() ? ofKeys(put.getKey(), ByteString.EMPTY, 0) : 0;
  }

  private long of(DeleteRangeRequest delete) {
    return delete.getPrevKv() ? ofKeys(delete.getKey(), delete.getRangeEnd(), 0) : 0;
  }

  private long of(TxnRequest txn) {
    return Math.max(of(txn.getSuccessList()), of(txn.getFailureList()));
  }

  private long of(List<RequestOp> branch) {
    long bytes = 0;
    for (RequestOp op : branch) {
      bytes +=
          switch (op.getRequestCase()) {
            case REQUEST_RANGE -> of(op.getRequestRange());
            case REQUEST_PUT -> of(op.getRequestPut());
            case REQUEST_DELETE_RANGE -> of(op.getRequestDeleteRange());
            case REQUEST_TXN -> of(op.getRequestTxn());
            case REQUEST_NOT_SET -> 0;
          };
    }
    return bytes;
  }

  private long of(RangeRequest range) {
    if (range.getCountOnly()) {
      return 0;
    }
    if (range.getKeysOnly()) {
      long keys = count(query(range.getKey(), range.getRangeEnd(), range.getLimit()));
      return keys * (OVERHEAD_BYTES + Math.min(KEY_ONLY_BYTES, kv.bytesPerVersion()));
    }
    return ofKeys(range.getKey(), range.getRangeEnd(), range.getLimit());
  }

  private static RangeQuery query(ByteString key, ByteString rangeEnd, long limit) {
    return RangeQuery.of(key, rangeEnd).withLimit(Math.max(0, limit));
  }

  private long count(RangeQuery query) {
    return query.rangeEnd().isEmpty() ? 1 : kv.estimate(query).keys();
  }

  private long ofKeys(ByteString key, ByteString rangeEnd, long limit) {
    RangeQuery query = query(key, rangeEnd, limit);
    long keys = count(query);
    if (keys > MAX_READ_KEYS) {
      return keys * (OVERHEAD_BYTES + kv.bytesPerVersion());
    }
    if (readBudget <= 0) {
      return keys * maxValueBytes;
    }
    long bytes = kv.pageRange(query, Long.MAX_VALUE).fieldBytes();
    readBudget -= bytes;
    return bytes;
  }
}
