package dev.etcdj.etcdutl.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import java.io.IOException;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/// Reads the keys of one state in ascending order.
@FunctionalInterface
public interface KeyCursor {
  Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

  /// Returns null after the last key.
  @Nullable KeyValue next() throws IOException;
}
