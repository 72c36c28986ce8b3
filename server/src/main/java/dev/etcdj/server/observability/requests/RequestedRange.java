package dev.etcdj.server.observability.requests;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.service.kv.TxnKey;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import org.jspecify.annotations.Nullable;

/// The key or range of a request. Both parts are views that keep the whole request in the heap;
/// [#shortCopy] makes what may be stored.
///
/// @param key empty if the request has none
/// @param end empty for a single key
public record RequestedRange(ByteString key, ByteString end) {
  /// Reports keep this much of a key or a name.
  public static final int MAX_BYTES = 256;

  private static final RequestedRange NONE = new RequestedRange(ByteString.EMPTY, ByteString.EMPTY);

  /// A transaction has its [TxnKey].
  public static RequestedRange of(@Nullable MessageLite request) {
    return switch (request) {
      case PutRequest put -> new RequestedRange(put.getKey(), ByteString.EMPTY);
      case RangeRequest range -> new RequestedRange(range.getKey(), range.getRangeEnd());
      case TxnRequest txn -> of(txn);
      case DeleteRangeRequest delete -> new RequestedRange(delete.getKey(), delete.getRangeEnd());
      case WatchCreateRequest watch -> new RequestedRange(watch.getKey(), watch.getRangeEnd());
      case null, default -> NONE;
    };
  }

  private static RequestedRange of(TxnRequest txn) {
    ByteString key = TxnKey.of(txn);
    for (RequestOp op : txn.getSuccessList()) {
      RequestedRange range = op.hasRequestTxn() ? NONE : of(requestOf(op));
      if (range.key.equals(key)) {
        return range;
      }
    }
    return new RequestedRange(key, ByteString.EMPTY);
  }

  /// The request within one operation of a transaction.
  public static MessageLite requestOf(RequestOp op) {
    return switch (op.getRequestCase()) {
      case REQUEST_RANGE -> op.getRequestRange();
      case REQUEST_PUT -> op.getRequestPut();
      case REQUEST_DELETE_RANGE -> op.getRequestDeleteRange();
      case REQUEST_TXN -> op.getRequestTxn();
      case REQUEST_NOT_SET -> op;
    };
  }

  /// A view of the first [#MAX_BYTES].
  public static ByteString cut(ByteString bytes) {
    return bytes.size() <= MAX_BYTES ? bytes : bytes.substring(0, MAX_BYTES);
  }

  /// A copy of the first [#MAX_BYTES].
  public static ByteString shortCopy(ByteString bytes) {
    return ByteString.copyFrom(cut(bytes).asReadOnlyByteBuffer());
  }
}
