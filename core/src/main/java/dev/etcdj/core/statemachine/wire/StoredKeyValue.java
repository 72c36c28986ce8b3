package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.etcdj.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.io.UncheckedIOException;

/// Reads a single field of a serialized `KeyValue` from the store, without parsing the rest.
public final class StoredKeyValue {
  private StoredKeyValue() {}

  /// Returns the key in `kv`.
  public static ByteString key(byte[] kv) {
    CodedInputStream in = CodedInputStream.newInstance(kv);
    try {
      while (!in.isAtEnd()) {
        int tag = in.readTag();
        if (WireFormat.getTagFieldNumber(tag) == KeyValue.KEY_FIELD_NUMBER) {
          return in.readBytes();
        }
        if (!in.skipField(tag)) {
          break;
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    throw new IllegalStateException("a stored value without a key");
  }
}
