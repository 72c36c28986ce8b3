package dev.etcdj.proto.wire;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import java.io.IOException;
import java.io.UncheckedIOException;

/// A response that can write itself in wire form. Lets responses be put together from stored
/// bytes without parsing them.
public interface WireMessage {
  /// Length of the wire form in bytes; cheap to ask again.
  int serializedSize();

  /// Bytes that [#writeTo] writes: more than the message's own when others go along with it.
  default int writtenSize() {
    return serializedSize();
  }

  /// The `count` of a range or the `deleted` of a delete, summed over a transaction. It is 0 for
  /// other responses.
  default long keyCount() {
    return 0;
  }

  /// Writes the wire form. Each call writes the same bytes.
  void writeTo(CodedOutputStream out) throws IOException;

  /// The wire form by itself.
  default byte[] toByteArray() {
    byte[] bytes = new byte[serializedSize()];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }

  /// A generated message as it is.
  static WireMessage of(MessageLite message) {
    return new Generated(message);
  }

  /// See [#of].
  record Generated(MessageLite message) implements WireMessage {
    @Override
    public int serializedSize() {
      return message.getSerializedSize();
    }

    @Override
    public void writeTo(CodedOutputStream out) throws IOException {
      message.writeTo(out);
    }
  }
}
