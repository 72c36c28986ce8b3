package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.io.IOException;

/// Recognises the entries whose cost does not grow with the store, without decoding them. These are
/// puts, lease grants, deletes of a single key, and non-nested transactions on single keys.
public final class SmallEntries {

  private static final int MAX_BYTES = 64 << 10;

  /// The kind of a field: either a nested message that must be inspected, or a field whose cost is
  /// known to be small or large.
  private enum FieldKind {
    ENTRY,
    TXN,
    COMPARE,
    OPERATION,
    /// A `RangeRequest` or a `DeleteRangeRequest`. Both use the same field number for `range_end`.
    KEYS,
    SMALL,
    LARGE
  }

  private SmallEntries() {}

  /// An empty entry is not small, because a new leader iterates over all leases when it applies
  /// one.
  public static boolean isSmall(Entry entry) {
    int length = entry.data().length();
    if (entry.type() != EntryType.NORMAL || length == 0 || length > MAX_BYTES) {
      return false;
    }
    try {
      return isSmall(CodedInputStream.newInstance(entry.data().unsafeArray()), FieldKind.ENTRY);
    } catch (IOException reportedByApply) {
      return false;
    }
  }

  private static boolean isSmall(CodedInputStream in, FieldKind message) throws IOException {
    while (!in.isAtEnd()) {
      int tag = in.readTag();
      FieldKind kind = kindOf(message, WireFormat.getTagFieldNumber(tag));
      if (kind == FieldKind.LARGE) {
        return false;
      }
      if (kind == FieldKind.SMALL
          || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        in.skipField(tag);
        continue;
      }
      int limit = in.pushLimit(in.readRawVarint32());
      if (!isSmall(in, kind)) {
        return false;
      }
      in.popLimit(limit);
    }
    return true;
  }

  private static FieldKind kindOf(FieldKind message, int field) {
    return switch (message) {
      case ENTRY ->
          switch (field) {
            case InternalRaftRequest.HEADER_FIELD_NUMBER,
                InternalRaftRequest.ID_FIELD_NUMBER,
                InternalRaftRequest.PUT_FIELD_NUMBER,
                InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER ->
                FieldKind.SMALL;
            case InternalRaftRequest.DELETE_RANGE_FIELD_NUMBER -> FieldKind.KEYS;
            case InternalRaftRequest.TXN_FIELD_NUMBER -> FieldKind.TXN;
            default -> FieldKind.LARGE;
          };
      case TXN ->
          field == TxnRequest.COMPARE_FIELD_NUMBER ? FieldKind.COMPARE : FieldKind.OPERATION;
      case COMPARE -> field == Compare.RANGE_END_FIELD_NUMBER ? FieldKind.LARGE : FieldKind.SMALL;
      case OPERATION ->
          switch (field) {
            case RequestOp.REQUEST_PUT_FIELD_NUMBER -> FieldKind.SMALL;
            case RequestOp.REQUEST_RANGE_FIELD_NUMBER,
                RequestOp.REQUEST_DELETE_RANGE_FIELD_NUMBER ->
                FieldKind.KEYS;
            default -> FieldKind.LARGE;
          };
      case KEYS -> field == RangeRequest.RANGE_END_FIELD_NUMBER ? FieldKind.LARGE : FieldKind.SMALL;
      case SMALL, LARGE -> message;
    };
  }
}
