package dev.etcdj.mvcc;

import org.jspecify.annotations.Nullable;

/// Stored values that a caller has in memory, so that the store need not read them again.
@FunctionalInterface
public interface CachedValues {
  /// Returns the wire-form `mvccpb.KeyValue` of a put, or null if it is not in memory. The put is
  /// the last change of `key` in revision `main`.
  byte @Nullable [] find(byte[] key, long main, int sub);
}
