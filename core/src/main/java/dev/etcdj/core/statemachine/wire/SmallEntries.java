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

/// Recognizes the Raft entries that are cheap to apply however large the store is, without fully
/// decoding them. These are entries of at most 64 KiB that hold a put, a lease grant, a delete of a
/// single key, or a transaction that has no key ranges and no nested transactions.
public final class SmallEntries {

  private static final int MAX_BYTES = 64 << 10;

  /// How [#isSmall(Entry)] treats a protobuf field. A `SMALL` field is skipped, and a `LARGE` field
  /// means that the entry is not small. Each other constant names a nested message whose fields
  /// must be inspected.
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

  /// Whether `entry` is cheap to apply however large the store is. An empty entry does not count as
  /// cheap: it begins a term, and a new leader iterates over all leases when it applies that entry.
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
