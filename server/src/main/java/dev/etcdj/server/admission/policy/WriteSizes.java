package dev.etcdj.server.admission.policy;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.memory.SizeLimits;
import java.util.List;

/// Refuses a write whose effects would not fit into the heap. Every member applies a committed
/// write, and again after a restart, so this is the last moment at which one can be refused.
///
/// It looks at this member's state as it is. Writes that are under way may add to a range or a
/// lease, but no more than the window holds. Any thread.
final class WriteSizes {
  /// The objects around one user, role, permission or alarm.
  private static final int ITEM_BYTES = 200;

  /// The name of a user or a role is a key in etcd's snapshot format, and bbolt takes no longer
  /// one.
  private static final int MAX_NAME_BYTES = 32_768;

  private final ReplicatedState state;
  private final Admission admission;
  private final SizeLimits limits;

  WriteSizes(ReplicatedState state, Admission admission) {
    this.state = state;
    this.admission = admission;
    this.limits = admission.sizes();
  }

  /// @throws EtcdException that names the limit
  void check(MessageLite request) {
    if (request instanceof PutRequest put) {
      checkLease(put);
    } else if (request instanceof TxnRequest txn) {
      checkRevision(heapBytes(txn, revisionLimit()));
    } else if (request instanceof DeleteRangeRequest delete) {
      checkRevision(heapBytes(delete, revisionLimit()));
    } else if (addsMetadata(request)) {
      checkName(request);
      checkMetadata(request);
    }
  }

  private static void checkName(MessageLite request) {
    int bytes =
        switch (request) {
          case AuthUserAddRequest user -> user.getNameBytes().size();
          case AuthRoleAddRequest role -> role.getNameBytes().size();
          default -> 0;
        };
    if (bytes > MAX_NAME_BYTES) {
      throw RefusalReason.sizeLimitExceeded(
          "etcdserver: the name exceeds the member's limit \"name\" of "
              + MAX_NAME_BYTES
              + " bytes");
    }
  }

  private void checkLease(PutRequest put) {
    if (put.getLease() == 0) {
      return;
    }
    LeaseStore leases = state.leases();
    long added = KvStore.deletionHeapBytes(1, put.getKey().size());
    if (leases.deletionHeapBytes(put.getLease()) + added > limits.leaseKeyBytes()
        && leases.leaseOf(put.getKey()) != put.getLease()) {
      throw RefusalReason.sizeLimitExceeded(
          "deleting the keys of this lease",
          "lease_keys",
          limits.leaseKeyBytes() + " bytes",
          "use more leases");
    }
  }

  private long revisionLimit() {
    long stored = state.kv().indexBytes() + state.leases().heapBytes();
    return admission.revisionBytes(stored);
  }

  private void checkRevision(long bytes) {
    if (bytes > 0 && bytes > revisionLimit()) {
      throw RefusalReason.sizeLimitExceeded(
          "applying the request",
          "revision",
          revisionLimit() + " bytes",
          "change fewer keys at a time");
    }
  }

  private long heapBytes(TxnRequest txn, long max) {
    return Math.max(heapBytes(txn.getSuccessList(), max), heapBytes(txn.getFailureList(), max));
  }

  private long heapBytes(List<RequestOp> branch, long max) {
    long bytes = 0;
    for (int i = 0; i < branch.size() && bytes <= max; i++) {
      RequestOp op = branch.get(i);
      bytes +=
          switch (op.getRequestCase()) {
            case REQUEST_PUT -> heapBytes(op.getRequestPut());
            case REQUEST_DELETE_RANGE -> heapBytes(op.getRequestDeleteRange(), max - bytes);
            case REQUEST_TXN -> heapBytes(op.getRequestTxn(), max - bytes);
            case REQUEST_RANGE, REQUEST_NOT_SET -> 0;
          };
    }
    return bytes;
  }

  /// A put that keeps its value writes that value again, however small the request is.
  private long heapBytes(PutRequest put) {
    checkLease(put);
    if (!put.getIgnoreValue()) {
      return 0;
    }
    RangeQuery stored = RangeQuery.of(put.getKey(), ByteString.EMPTY);
    return state.kv().pageRange(stored, limits.readBytes()).fieldBytes();
  }

  private long heapBytes(DeleteRangeRequest delete, long max) {
    if (delete.getRangeEnd().isEmpty()) {
      return 0;
    }
    long bytes = state.kv().deletionHeapBytes(delete.getKey(), delete.getRangeEnd(), max);
    // The previous key-values have a limit of their own, but are in the heap at the same time.
    return delete.getPrevKv() ? 2 * bytes : bytes;
  }

  private static boolean addsMetadata(MessageLite request) {
    return request instanceof AuthUserAddRequest
        || request instanceof AuthUserGrantRoleRequest
        || request instanceof AuthRoleAddRequest
        || request instanceof AuthRoleGrantPermissionRequest
        // A new hash replaces the old one, but the client may send a hash of any length.
        || (request instanceof AuthUserChangePasswordRequest change
            && change.getHashedPasswordBytes().size() > ITEM_BYTES)
        || (request instanceof AlarmRequest alarm
            && alarm.getAction() == AlarmRequest.AlarmAction.ACTIVATE);
  }

  private void checkMetadata(MessageLite request) {
    AuthState.Size auth = state.auth().current().size();
    long items = state.alarms().all().size() + auth.items();
    long bytes = request.getSerializedSize() + auth.bytes();
    // Names are held as bytes and as text.
    if (items * ITEM_BYTES + 2 * bytes > limits.metadataBytes()) {
      throw RefusalReason.sizeLimitExceeded(
          "the size of users, roles and alarms",
          "metadata",
          limits.metadataBytes() + " bytes",
          "delete some");
    }
  }
}
