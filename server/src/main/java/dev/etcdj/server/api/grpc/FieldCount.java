package dev.etcdj.server.api.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.etcdj.core.statemachine.wire.RequestParser;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.io.UncheckedIOException;

/// Counts the fields of a request before it is parsed. Two bytes on the wire can become an object,
/// so a request within the limit on bytes could still fill the heap.
final class FieldCount {
  /// The messages that matter for the count. Only a transaction holds lists below its top level.
  private enum Type {
    FLAT,
    TXN,
    OP
  }

  private FieldCount() {}

  /// Whether the request has more than `max` fields.
  ///
  /// @throws UncheckedIOException if it is long and malformed
  static boolean exceeds(byte[] request, boolean isTxn, long max) {
    if (request.length / 2 <= max) {
      return false;
    }
    try {
      return count(CodedInputStream.newInstance(request), isTxn ? Type.TXN : Type.FLAT, 0) > max;
    } catch (IOException malformed) {
      // The parser would have made the objects before the error.
      throw new UncheckedIOException(malformed);
    }
  }

  private static long count(CodedInputStream in, Type type, int depth) throws IOException {
    long fields = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      fields++;
      if (type == Type.FLAT
          || depth > RequestParser.MAX_REQUEST_DEPTH
          || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED
          || !isKnown(type, WireFormat.getTagFieldNumber(tag))) {
        RequestParser.skipField(in, tag);
      } else {
        int outer = in.pushLimit(in.readRawVarint32());
        fields += count(in, typeOf(type, WireFormat.getTagFieldNumber(tag)), depth + 1);
        in.popLimit(outer);
      }
    }
    return fields;
  }

  private static boolean isKnown(Type type, int field) {
    return field
        <= (type == Type.TXN
            ? TxnRequest.FAILURE_FIELD_NUMBER
            : RequestOp.REQUEST_TXN_FIELD_NUMBER);
  }

  private static Type typeOf(Type parent, int field) {
    if (parent == Type.TXN) {
      return field == TxnRequest.COMPARE_FIELD_NUMBER ? Type.FLAT : Type.OP;
    }
    return field == RequestOp.REQUEST_TXN_FIELD_NUMBER ? Type.TXN : Type.FLAT;
  }
}
