package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.state.RequestCost;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeQuery.SortOrder;
import dev.etcdj.mvcc.txn.RangeQuery.SortTarget;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnCompare;
import dev.etcdj.mvcc.txn.TxnCompare.Operator;
import dev.etcdj.mvcc.txn.TxnCompare.Target;
import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.LeaseCheckpointRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.leasepb.Lease;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;

/// Converts protobuf requests into state machine commands and into the MVCC store's request types.
public final class Commands {
  private static final SortOrder[] ORDERS = SortOrder.values();
  private static final SortTarget[] TARGETS = SortTarget.values();

  private Commands() {}

  /// Converts a validated range request. An unknown sort order or target is treated as the default.
  public static RangeQuery query(RangeRequest request) {
    int order = request.getSortOrderValue();
    int target = request.getSortTargetValue();
    return RangeQuery.of(request.getKey(), request.getRangeEnd())
        .withRevision(request.getRevision())
        .withLimit(request.getLimit())
        .withSort(
            target >= 0 && target < TARGETS.length ? TARGETS[target] : SortTarget.KEY,
            order >= 0 && order < ORDERS.length ? ORDERS[order] : SortOrder.NONE)
        .withKeysOnly(request.getKeysOnly())
        .withCountOnly(request.getCountOnly())
        .withModRevisions(request.getMinModRevision(), request.getMaxModRevision())
        .withCreateRevisions(request.getMinCreateRevision(), request.getMaxCreateRevision());
  }

  public static TxnOp.Put put(PutRequest request) {
    return new TxnOp.Put(
        request.getKey(),
        request.getValue(),
        request.getLease(),
        request.getPrevKv(),
        request.getIgnoreValue(),
        request.getIgnoreLease());
  }

  public static TxnOp.DeleteRange delete(DeleteRangeRequest request) {
    return new TxnOp.DeleteRange(request.getKey(), request.getRangeEnd(), request.getPrevKv());
  }

  /// Converts a transaction into a command. Returns [Command.Invalid] if any operation, including a
  /// nested one, has no request set (KV-78).
  public static Command txn(TxnRequest request) {
    if (hasEmptyOp(request)) {
      return new Command.Invalid(RpcError.KEY_NOT_FOUND.exception());
    }
    Txn txn = convert(request);
    return new Command.Txn(txn, RequestCost.of(txn));
  }

  private static boolean hasEmptyOp(TxnRequest request) {
    return hasEmptyOp(request.getSuccessList()) || hasEmptyOp(request.getFailureList());
  }

  private static boolean hasEmptyOp(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      boolean empty =
          switch (op.getRequestCase()) {
            case REQUEST_NOT_SET -> true;
            case REQUEST_TXN -> hasEmptyOp(op.getRequestTxn());
            case REQUEST_RANGE, REQUEST_PUT, REQUEST_DELETE_RANGE -> false;
          };
      if (empty) {
        return true;
      }
    }
    return false;
  }

  /// Converts a transaction into the MVCC store's type. Every operation must have a request set.
  public static Txn convert(TxnRequest request) {
    List<TxnCompare> compares = new ArrayList<>(request.getCompareCount());
    for (var compare : request.getCompareList()) {
      compares.add(compare(compare));
    }
    return new Txn(compares, ops(request.getSuccessList()), ops(request.getFailureList()));
  }

  private static List<TxnOp> ops(List<RequestOp> requests) {
    List<TxnOp> ops = new ArrayList<>(requests.size());
    for (RequestOp request : requests) {
      ops.add(
          switch (request.getRequestCase()) {
            case REQUEST_RANGE -> new TxnOp.Range(query(request.getRequestRange()));
            case REQUEST_PUT -> put(request.getRequestPut());
            case REQUEST_DELETE_RANGE -> delete(request.getRequestDeleteRange());
            case REQUEST_TXN -> new TxnOp.Nested(convert(request.getRequestTxn()));
            case REQUEST_NOT_SET -> throw new IllegalArgumentException("empty operation");
          });
    }
    return ops;
  }

  /// Converts one comparison of a transaction. If the operand is not of the kind that the target
  /// needs, such as a version for the target VALUE, 0 or empty bytes are used instead (KV-86).
  private static TxnCompare compare(dev.etcdj.proto.etcdserverpb.Compare from) {
    Target target =
        switch (from.getTarget()) {
          case VERSION -> Target.VERSION;
          case CREATE -> Target.CREATE;
          case MOD -> Target.MOD;
          case VALUE -> Target.VALUE;
          case LEASE -> Target.LEASE;
          case UNRECOGNIZED -> Target.UNKNOWN;
        };
    // The getter of a `oneof` field that is not set returns the default: 0 or empty bytes.
    long number =
        switch (target) {
          case VERSION -> from.getVersion();
          case CREATE -> from.getCreateRevision();
          case MOD -> from.getModRevision();
          case LEASE -> from.getLease();
          case VALUE, UNKNOWN -> 0;
        };
    Operator operator =
        switch (from.getResult()) {
          case EQUAL -> Operator.EQUAL;
          case GREATER -> Operator.GREATER;
          case LESS -> Operator.LESS;
          case NOT_EQUAL -> Operator.NOT_EQUAL;
          case UNRECOGNIZED -> Operator.UNKNOWN;
        };
    ByteString value = target == Target.VALUE ? from.getValue() : ByteString.EMPTY;
    return new TxnCompare(from.getKey(), from.getRangeEnd(), target, operator, number, value);
  }

  /// Returns the number of bytes that a put counts against the storage quota (KV-121).
  public static long cost(PutRequest put) {
    return RequestCost.ofPut(put.getKey().size(), put.getValue().size());
  }

  /// Returns the number of bytes that a transaction counts against the storage quota. The result
  /// equals [RequestCost#of(Txn)], but this method also accepts a request that is not validated
  /// yet.
  public static long cost(TxnRequest request) {
    return Math.max(requestCost(request.getSuccessList()), requestCost(request.getFailureList()));
  }

  private static long requestCost(List<RequestOp> ops) {
    long cost = 0;
    for (RequestOp op : ops) {
      if (op.hasRequestPut()) {
        cost += cost(op.getRequestPut());
      } else if (op.hasRequestTxn()) {
        cost += cost(op.getRequestTxn());
      }
    }
    return cost;
  }

  /// Returns the request with which a member raises the NOSPACE alarm for itself.
  public static AlarmRequest activateNoSpace(long memberId) {
    return AlarmRequest.newBuilder()
        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
        .setMemberID(memberId)
        .setAlarm(AlarmType.NOSPACE)
        .build();
  }

  static Command.LeaseCheckpoint checkpoint(LeaseCheckpointRequest request) {
    List<Lease> leases = new ArrayList<>(request.getCheckpointsCount());
    for (var checkpoint : request.getCheckpointsList()) {
      leases.add(
          Lease.newBuilder()
              .setID(checkpoint.getID())
              .setRemainingTTL(checkpoint.getRemainingTTL())
              .build());
    }
    return new Command.LeaseCheckpoint(leases);
  }
}
