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

/// Refuses a delete request whose tombstones do not fit on this member's disk. The backend could
/// never write those tombstones to disk. A later compaction, which would free space, would then
/// wait behind the delete and never reach the disk either.
///
/// The check runs only before the delete is proposed. Once Raft has committed a delete, every
/// member applies it regardless of disk space, so that members do not diverge.
@ThreadSafe
public final class DeleteSpace {
  private final ReplicatedState state;

  /// The disk space that is reserved for the tombstones of deletes that this member has proposed
  /// and not yet applied.
  private final AtomicLong reservedBytes = new AtomicLong();

  public DeleteSpace(ReplicatedState state) {
    this.state = state;
  }

  /// Returns the size of the tombstones that `request` would write if it ran now, or 0 if it would
  /// delete no keys. For a transaction, returns the size for the branch that would write more.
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

  /// Reserves disk space for the tombstones of `request`, until [#release] is called.
  ///
  /// @param bytes the [#tombstoneBytes] of `request`
  /// @throws EtcdException RESOURCE_EXHAUSTED if the tombstones do not fit on the disk; the message
  ///     advises the client to delete fewer keys at a time, or to free space first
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

  /// Releases the disk space that [#reserve] has reserved. Call this once, when the delete has been
  /// applied or its gRPC call has ended.
  public void release(long bytes) {
    reservedBytes.addAndGet(-bytes);
  }

  private EtcdException refusal(MessageLite request, long bytes, long leftBytes) {
    // Suggest only half of the number of keys whose tombstones would fit on the disk. That number
    // is an estimate, because keys differ in length.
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
