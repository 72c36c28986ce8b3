package dev.etcdj.core.statemachine.space;

import com.google.errorprone.annotations.ThreadSafe;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/// Refuses a delete whose tombstones do not fit on this member's disk. Its commit would stand
/// before the compaction that frees the space, for ever.
///
/// It is asked only before a proposal. What is committed is applied whatever the disk holds, so
/// that members do not differ.
@ThreadSafe
public final class DeleteSpace {
  private final ReplicatedState state;

  /// The tombstones of this member's proposals that are not applied yet.
  private final AtomicLong reservedBytes = new AtomicLong();

  public DeleteSpace(ReplicatedState state) {
    this.state = state;
  }

  /// The rows that `request` would add for the keys that it deletes now; 0 if it deletes none.
  public long tombstoneBytes(MessageLite request) {
    return switch (request) {
      case DeleteRangeRequest delete ->
          state.kv().tombstoneBytes(delete.getKey(), delete.getRangeEnd());
      case TxnRequest txn ->
          Math.max(tombstoneBytes(txn.getSuccessList()), tombstoneBytes(txn.getFailureList()));
      default -> 0;
    };
  }

  private long tombstoneBytes(List<RequestOp> branch) {
    long bytes = 0;
    for (RequestOp op : branch) {
      if (op.hasRequestDeleteRange()) {
        bytes += tombstoneBytes(op.getRequestDeleteRange());
      } else if (op.hasRequestTxn()) {
        bytes += tombstoneBytes(op.getRequestTxn());
      }
    }
    return bytes;
  }

  /// Sets space aside until [#release].
  ///
  /// @param bytes the [#tombstoneBytes] of `request`
  /// @throws EtcdException RESOURCE_EXHAUSTED, with the number of keys that would fit
  public void reserve(MessageLite request, long bytes) {
    long wanted = reservedBytes.addAndGet(bytes);
    boolean fits = false;
    try {
      long left = state.backend().tombstoneBytesLeft(wanted) - (wanted - bytes);
      fits = bytes <= left;
      if (!fits) {
        throw refusal(request, bytes, left);
      }
    } finally {
      if (!fits) {
        release(bytes);
      }
    }
  }

  /// Call it once, when the delete was applied or its call has ended.
  public void release(long bytes) {
    reservedBytes.addAndGet(-bytes);
  }

  private EtcdException refusal(MessageLite request, long bytes, long leftBytes) {
    // Only half of what fits is advised, because keys differ in length.
    long keys = keys(request) * Math.max(0, leftBytes) / bytes / 2;
    String advice =
        keys > 0
            ? "delete at most %d keys, compact, and repeat".formatted(keys)
            : "compact first, or free space on the disk";
    return new EtcdException(
        RpcError.Code.RESOURCE_EXHAUSTED,
        RpcError.NO_SPACE.text() + ": the disk has no room to record this delete; " + advice);
  }

  private long keys(MessageLite request) {
    return switch (request) {
      case DeleteRangeRequest delete ->
          state.kv().estimate(RangeQuery.of(delete.getKey(), delete.getRangeEnd())).keys();
      case TxnRequest txn -> Math.max(keys(txn.getSuccessList()), keys(txn.getFailureList()));
      default -> 0;
    };
  }

  private long keys(List<RequestOp> branch) {
    return branch.stream()
        .mapToLong(
            op ->
                op.hasRequestDeleteRange()
                    ? keys(op.getRequestDeleteRange())
                    : keys(op.getRequestTxn()))
        .sum();
  }
}
