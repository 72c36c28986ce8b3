package dev.etcdj.etcdutl.undo;

import dev.etcdj.client.kv.KeyValue;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Reads the keys of one state in ascending order.
@FunctionalInterface
public interface KeyCursor {
  /// Returns null after the last key.
  @Nullable KeyValue next() throws IOException;
}
