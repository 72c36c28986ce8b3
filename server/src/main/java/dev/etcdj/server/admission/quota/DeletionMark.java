package dev.etcdj.server.admission.quota;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/// Recognises a Kubernetes object that is being deleted, by its `metadata.deletionTimestamp`. Any
/// client can write such a value, so it earns only a bounded [KeyAllowance].
final class DeletionMark {
  private static final ByteString PROTOBUF = ByteString.copyFromUtf8("k8s\0");
  private static final ByteString JSON = ByteString.copyFromUtf8("{");
  private static final ByteString CBOR = ByteString.fromHex("d9d9f7");

  /// The field numbers of `Unknown.raw`, the object's `metadata` and its `deletionTimestamp`.
  private static final int[] PROTOBUF_PATH = {2, 1, 9};

  private DeletionMark() {}

  /// False for an encrypted or compressed object.
  static boolean isIn(ByteString value) {
    if (value.startsWith(PROTOBUF)) {
      return isInProtobuf(value.substring(PROTOBUF.size()).newCodedInput());
    }
    if (value.startsWith(JSON)) {
      return contains(value, "\"deletionTimestamp\":\"");
    }
    // Q and T are the heads of byte strings of 17 and 20 bytes: the name and the time.
    return value.startsWith(CBOR) && contains(value, "QdeletionTimestampT");
  }

  private static boolean contains(ByteString value, String text) {
    return value.toString(StandardCharsets.ISO_8859_1).contains(text);
  }

  private static boolean isInProtobuf(CodedInputStream in) {
    try {
      for (int field : PROTOBUF_PATH) {
        int wanted = field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
        for (int tag = in.readTag(); tag != wanted; tag = in.readTag()) {
          if (tag == 0 || !in.skipField(tag)) {
            return false;
          }
        }
        var _ = in.pushLimit(in.readRawVarint32());
      }
      return true;
    } catch (IOException malformed) {
      return false;
    }
  }
}
