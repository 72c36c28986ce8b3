package dev.etcdj.etcdctl.decode;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// One level of a protobuf message. Unlike `UnknownFieldSet`, it stops at the [DecodeBudget].
/// A method throws `InvalidProtocolBufferException` if the bytes are not what it expects.
///
/// @param byNumber the occurrences of each field; each is a `Long` or a `ByteString`
record WireFields(Map<Integer, List<Object>> byNumber) {
  static WireFields parse(Object message, DecodeBudget budget, int depth) throws IOException {
    CodedInputStream in = as(ByteString.class, message).newCodedInput();
    // Without this, each level of nesting would hold a copy of the value.
    in.enableAliasing(true);
    Map<Integer, List<Object>> fields = new HashMap<>();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      budget.charge(depth);
      Object value =
          switch (WireFormat.getTagWireType(tag)) {
            case WireFormat.WIRETYPE_VARINT -> in.readInt64();
            case WireFormat.WIRETYPE_FIXED64 -> in.readFixed64();
            case WireFormat.WIRETYPE_FIXED32 -> Integer.toUnsignedLong(in.readFixed32());
            case WireFormat.WIRETYPE_LENGTH_DELIMITED -> in.readBytes();
            default -> throw new InvalidProtocolBufferException("unknown wire type");
          };
      fields.computeIfAbsent(WireFormat.getTagFieldNumber(tag), _ -> new ArrayList<>(1)).add(value);
    }
    return new WireFields(fields);
  }

  static <T> T as(Class<T> type, Object value) throws InvalidProtocolBufferException {
    if (!type.isInstance(value)) {
      throw new InvalidProtocolBufferException("unexpected wire type");
    }
    return type.cast(value);
  }

  /// Checks that no field's number is above `last`, so that reading those drops nothing.
  WireFields upTo(int last) throws InvalidProtocolBufferException {
    if (byNumber.keySet().stream().anyMatch(number -> number > last)) {
      throw new InvalidProtocolBufferException("unexpected field");
    }
    return this;
  }

  List<Object> all(int number) {
    return byNumber.getOrDefault(number, List.of());
  }

  Object single(int number, Object absent) throws InvalidProtocolBufferException {
    List<Object> all = all(number);
    if (all.size() > 1) {
      throw new InvalidProtocolBufferException("unexpected repeated field");
    }
    return all.isEmpty() ? absent : all.getFirst();
  }

  long integer(int number) throws InvalidProtocolBufferException {
    return as(Long.class, single(number, 0L));
  }

  ByteString bytes(int number) throws InvalidProtocolBufferException {
    return as(ByteString.class, single(number, ByteString.EMPTY));
  }

  String text(int number) throws InvalidProtocolBufferException {
    return DocumentText.text(bytes(number));
  }
}
