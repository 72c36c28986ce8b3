package dev.etcdj.client.kv;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.wire.Prefixes;

/// The keys that a request applies to.
///
/// ```java
/// KeyRange jobs = KeyRange.prefix(copyFromUtf8("jobs/"));
/// ```
///
/// @param key first key
/// @param end the exclusive end; empty: only `key`; the single byte 0: no end (KV-32..34)
public record KeyRange(ByteString key, ByteString end) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  /// One key.
  public static KeyRange single(ByteString key) {
    return new KeyRange(key, ByteString.EMPTY);
  }

  /// `key` up to, not including, `end`.
  public static KeyRange of(ByteString key, ByteString end) {
    return new KeyRange(key, end);
  }

  /// `key` and all greater keys; an empty key means every key.
  public static KeyRange from(ByteString key) {
    return new KeyRange(key.isEmpty() ? ZERO : key, ZERO);
  }

  /// All keys that begin with `prefix`; an empty prefix means every key.
  public static KeyRange prefix(ByteString prefix) {
    if (prefix.isEmpty()) {
      return all();
    }
    return new KeyRange(prefix, Prefixes.rangeEnd(prefix));
  }

  /// Every key.
  public static KeyRange all() {
    return new KeyRange(ZERO, ZERO);
  }
}
