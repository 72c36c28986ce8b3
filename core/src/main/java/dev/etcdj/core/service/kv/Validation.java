package dev.etcdj.core.service.kv;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.wire.KeyRanges;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.RpcError;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Validates KV requests before anything is read or proposed. Each check throws an
/// [dev.etcdj.proto.status.EtcdException] for the first violation that it finds.
final class Validation {
  private Validation() {}

  /// Requires a key and known sort options (KV-30, KV-31).
  static void range(RangeRequest request) {
    requireKey(request.getKey());
    if (request.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
        || request.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED) {
      throw RpcError.INVALID_SORT_OPTION.exception();
    }
  }

  /// Validates like [#range], and also rejects custom sort orders and revision filters (KV-55).
  static void rangeStream(RangeRequest request) {
    range(request);
    boolean byKey = request.getSortTarget() == RangeRequest.SortTarget.KEY;
    boolean defaultOrder =
        switch (request.getSortOrder()) {
          case NONE -> true;
          case ASCEND -> byKey;
          case DESCEND, UNRECOGNIZED -> false;
        };
    if (!defaultOrder) {
      throw RpcError.RANGE_STREAM_SORT.exception();
    }
    if (request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0) {
      throw RpcError.RANGE_STREAM_FILTER.exception();
    }
  }

  /// Requires a key. Rejects a request that has both a value and `ignore_value`, or both a lease
  /// and `ignore_lease` (KV-65).
  static void put(PutRequest request) {
    requireKey(request.getKey());
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      throw RpcError.VALUE_PROVIDED.exception();
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      throw RpcError.LEASE_PROVIDED.exception();
    }
  }

  /// Requires only a key (KV-72, KV-80).
  static void delete(DeleteRangeRequest request) {
    requireKey(request.getKey());
  }

  private static void requireKey(ByteString key) {
    if (key.isEmpty()) {
      throw RpcError.EMPTY_KEY.exception();
    }
  }

  /// Checks that the transaction does not have too many operations, that each operation is valid,
  /// and that no key is written twice, in this order (KV-76..80).
  ///
  /// @param maxOps the maximum length of each of the transaction's three lists: compare, success
  ///     and failure. The limit of a nested transaction is its parent's limit minus the length of
  ///     the parent's longest list
  static void txn(TxnRequest request, int maxOps) {
    checkLevel(request, maxOps);
    if (request.getSuccessCount() > 0) {
      var _ = new Branch(request.getSuccessList());
    }
    if (request.getFailureCount() > 0) {
      var _ = new Branch(request.getFailureList());
    }
  }

  private static void checkLevel(TxnRequest request, int budget) {
    int ops =
        Math.max(
            request.getCompareCount(),
            Math.max(request.getSuccessCount(), request.getFailureCount()));
    if (ops > budget) {
      throw RpcError.TOO_MANY_OPS.exception();
    }
    for (Compare compare : request.getCompareList()) {
      requireKey(compare.getKey());
    }
    checkOps(request.getSuccessList(), budget - ops);
    checkOps(request.getFailureList(), budget - ops);
  }

  private static void checkOps(List<RequestOp> ops, int nestedBudget) {
    for (RequestOp op : ops) {
      switch (op.getRequestCase()) {
        case REQUEST_RANGE -> range(op.getRequestRange());
        case REQUEST_PUT -> put(op.getRequestPut());
        case REQUEST_DELETE_RANGE -> delete(op.getRequestDeleteRange());
        case REQUEST_TXN -> checkLevel(op.getRequestTxn(), nestedBudget);
        case REQUEST_NOT_SET -> throw RpcError.KEY_NOT_FOUND.exception();
      }
    }
  }

  /// The keys that one branch (success or failure) of a transaction puts and deletes, including the
  /// keys of nested transactions. The constructor throws if a key is put twice, or is both put and
  /// deleted (KV-76). The two branches of a nested transaction may write the same key, because only
  /// one of the two runs.
  private static final class Branch {
    private final Set<ByteString> puts = new HashSet<>();
    private final KeyRanges deletes = new KeyRanges();

    Branch(List<RequestOp> ops) {
      boolean nested = false;
      for (RequestOp op : ops) {
        if (op.hasRequestDeleteRange()) {
          DeleteRangeRequest delete = op.getRequestDeleteRange();
          deletes.add(delete.getKey(), delete.getRangeEnd());
        }
        nested |= op.hasRequestTxn();
      }
      if (nested) {
        for (RequestOp op : ops) {
          if (op.hasRequestTxn()) {
            addNested(op.getRequestTxn());
          }
        }
      }
      for (RequestOp op : ops) {
        if (op.hasRequestPut()) {
          addPut(op.getRequestPut().getKey(), true);
        }
      }
    }

    private void addNested(TxnRequest txn) {
      Branch success = new Branch(txn.getSuccessList());
      Branch failure = new Branch(txn.getFailureList());
      for (ByteString key : success.puts) {
        addPut(key, true);
      }
      for (ByteString key : failure.puts) {
        addPut(key, !success.puts.contains(key));
      }
      deletes.addAll(success.deletes);
      deletes.addAll(failure.deletes);
    }

    private void addPut(ByteString key, boolean mustBeUnique) {
      if ((!puts.add(key) && mustBeUnique) || deletes.contains(key)) {
        throw RpcError.DUPLICATE_KEY.exception();
      }
    }
  }
}
