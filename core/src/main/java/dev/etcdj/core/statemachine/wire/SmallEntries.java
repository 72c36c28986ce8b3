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

/// Recognises, without decoding them, the entries whose cost does not grow with the store: puts,
/// lease grants, and deletions and flat transactions of single keys.
public final class SmallEntries {

  private static final int MAX_BYTES = 64 << 10;

  /// What a field holds: a message to look into, or something whose cost is known.
  private enum Part {
    ENTRY,
    TXN,
    COMPARE,
    OPERATION,
    /// A RangeRequest or a DeleteRangeRequest, which give `range_end` the same number.
    KEYS,
    SMALL,
    LARGE
  }

  private SmallEntries() {}

  /// An empty entry is not small, because a new leader then goes through all leases.
  public static boolean isSmall(Entry entry) {
    int length = entry.data().length();
    if (entry.type() != EntryType.NORMAL || length == 0 || length > MAX_BYTES) {
      return false;
    }
    try {
      return isSmall(CodedInputStream.newInstance(entry.data().unsafeArray()), Part.ENTRY);
    } catch (IOException reportedByApply) {
      return false;
    }
  }

  private static boolean isSmall(CodedInputStream in, Part message) throws IOException {
    while (!in.isAtEnd()) {
      int tag = in.readTag();
      Part part = partOf(message, WireFormat.getTagFieldNumber(tag));
      if (part == Part.LARGE) {
        return false;
      }
      if (part == Part.SMALL
          || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        in.skipField(tag);
        continue;
      }
      int limit = in.pushLimit(in.readRawVarint32());
      if (!isSmall(in, part)) {
        return false;
      }
      in.popLimit(limit);
    }
    return true;
  }

  private static Part partOf(Part message, int field) {
    return switch (message) {
      case ENTRY ->
          switch (field) {
            case InternalRaftRequest.HEADER_FIELD_NUMBER,
                InternalRaftRequest.ID_FIELD_NUMBER,
                InternalRaftRequest.PUT_FIELD_NUMBER,
                InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER ->
                Part.SMALL;
            case InternalRaftRequest.DELETE_RANGE_FIELD_NUMBER -> Part.KEYS;
            case InternalRaftRequest.TXN_FIELD_NUMBER -> Part.TXN;
            default -> Part.LARGE;
          };
      case TXN -> field == TxnRequest.COMPARE_FIELD_NUMBER ? Part.COMPARE : Part.OPERATION;
      case COMPARE -> field == Compare.RANGE_END_FIELD_NUMBER ? Part.LARGE : Part.SMALL;
      case OPERATION ->
          switch (field) {
            case RequestOp.REQUEST_PUT_FIELD_NUMBER -> Part.SMALL;
            case RequestOp.REQUEST_RANGE_FIELD_NUMBER,
                RequestOp.REQUEST_DELETE_RANGE_FIELD_NUMBER ->
                Part.KEYS;
            default -> Part.LARGE;
          };
      case KEYS -> field == RangeRequest.RANGE_END_FIELD_NUMBER ? Part.LARGE : Part.SMALL;
      case SMALL, LARGE -> message;
    };
  }
}
