package dev.etcdj.server.transport.port;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/// Finds the first key at the start of a `PutRequest` or a `TxnRequest`, so that a request whose
/// rest is unread can wait in the queue of its flow. A wrong guess only chooses another queue.
final class FirstKey {
  private static final int MAX_KEY_BYTES = 1 << 10;

  // Protobuf tags: the number of a field and its wire type.
  private static final int VARINT_1 = 0x08;
  private static final int BYTES_1 = 0x0a;
  private static final int VARINT_2 = 0x10;
  private static final int BYTES_2 = 0x12;
  private static final int BYTES_3 = 0x1a;

  private FirstKey() {}

  /// @return empty if `start` shows none
  static ByteString of(ByteBuffer start) {
    CodedInputStream in =
        CodedInputStream.newInstance(
            start.slice().limit(Math.min(start.remaining(), MAX_KEY_BYTES)));
    try {
      int tag = in.readTag();
      if (tag == BYTES_2 || tag == BYTES_3) {
        // A branch of a transaction: skip the length of its first operation, and the tag and the
        // length of the request in that.
        for (int i = 0; i < 3; i++) {
          in.readRawVarint32();
        }
        tag = in.readTag();
      }
      return tag == BYTES_1 ? keyOrCompare(in.readBytes()) : ByteString.EMPTY;
    } catch (IOException truncated) {
      return ByteString.EMPTY;
    }
  }

  /// Field 1 is the key of a put, but a `Compare` in a transaction. The tags of a `Compare` are
  /// control characters, with which keys do not begin.
  private static ByteString keyOrCompare(ByteString field) throws IOException {
    CodedInputStream in = field.newCodedInput();
    int tag = in.readRawByte();
    while (tag == VARINT_1 || tag == VARINT_2) {
      in.readRawVarint32();
      tag = in.readRawByte();
    }
    return tag == BYTES_3 ? in.readBytes() : field;
  }
}
