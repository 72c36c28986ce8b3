package dev.etcdj.mvcc.watch;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.mvccpb.Event;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/// An `mvccpb.Event` that refers to the stored key-values, which are in wire form already. They are
/// copied only by [#writeTo], into the response. Immutable and shared by all watchers.
public final class EncodedEvent {
  /// The tag and the value of `type = DELETE`. A put has the default type, which is left out.
  private static final int DELETE_TYPE_BYTES = 2;

  private final boolean delete;
  private final byte[] keyValue;
  private final byte @Nullable [] previous;
  private final int size;

  /// @param keyValue wire-form `mvccpb.KeyValue`
  /// @param previous the same for `prev_kv`; null for none
  EncodedEvent(boolean delete, byte[] keyValue, byte @Nullable [] previous) {
    this.delete = delete;
    this.keyValue = keyValue;
    this.previous = previous;
    this.size =
        (delete ? DELETE_TYPE_BYTES : 0)
            + CodedOutputStream.computeByteArraySize(Event.KV_FIELD_NUMBER, keyValue)
            + (previous == null
                ? 0
                : CodedOutputStream.computeByteArraySize(Event.PREV_KV_FIELD_NUMBER, previous));
  }

  /// The same event with `prev_kv`.
  EncodedEvent withPrevious(byte[] previousKeyValue) {
    return new EncodedEvent(delete, keyValue, previousKeyValue);
  }

  /// Length of `prev_kv`, 0 without one.
  int previousBytes() {
    return previous == null ? 0 : previous.length;
  }

  /// Length of the wire form.
  public int size() {
    return size;
  }

  /// Writes the wire form, without a tag or a length before it.
  public void writeTo(CodedOutputStream out) throws IOException {
    if (delete) {
      out.writeEnum(Event.TYPE_FIELD_NUMBER, Event.EventType.DELETE_VALUE);
    }
    out.writeByteArray(Event.KV_FIELD_NUMBER, keyValue);
    if (previous != null) {
      out.writeByteArray(Event.PREV_KV_FIELD_NUMBER, previous);
    }
  }

  /// Writes it as an element of `WatchResponse.events`.
  public void writeFieldTo(CodedOutputStream out) throws IOException {
    out.writeTag(WatchResponse.EVENTS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(size);
    writeTo(out);
  }

  /// A copy of the wire form.
  public byte[] toByteArray() {
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out.checkNoSpaceLeft();
    return bytes;
  }
}
