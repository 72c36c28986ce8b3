package dev.etcdj.server.admission;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

/// Who causes a piece of work: the user, and the first segments of the key.
///
/// Flows form a tree. The user is the first level, and each segment is one more. A segment ends
/// with a slash, so the last part of a key, its name, is never one: `/registry/pods/default/web-0`
/// is in `/registry/pods/default/`. A key without a slash, and a call without a key, have the empty
/// prefix.
///
/// A client can make any number of flows. So whoever keeps something for each flow must drop it
/// when the flow is idle, or keep a bounded number. Immutable.
///
/// @param user empty while authentication is off
/// @param prefix at most [#MAX_SEGMENTS] segments in at most [#MAX_PREFIX_BYTES]; empty or ending
///     with a slash
public record Flow(String user, ByteString prefix) {
  /// Enough for `/registry/GROUP/RESOURCE/NAMESPACE/`.
  public static final int MAX_SEGMENTS = 4;

  /// A segment that ends beyond this length is not part of the prefix.
  public static final int MAX_PREFIX_BYTES = 256;

  /// The flow of work that has neither a user nor a key.
  public static final Flow NONE = new Flow("", ByteString.EMPTY);

  /// The flow of a request for `key`. It does not keep `key` in the heap.
  public static Flow of(String user, ByteString key) {
    return new Flow(user, copy(key, prefixLength(key, MAX_SEGMENTS)));
  }

  /// The length of the first `segments` segments of `key`, or of all if it has fewer. A slash at
  /// the start belongs to the first segment.
  public static int prefixLength(ByteString key, int segments) {
    int length = 0;
    int end = Math.min(key.size(), MAX_PREFIX_BYTES);
    for (int i = 1, left = segments; i < end && left > 0; i++) {
      if (key.byteAt(i) == '/') {
        length = i + 1;
        left--;
      }
    }
    return length;
  }

  /// At most the first `length` bytes of `key`, in an array of their own.
  public static ByteString copy(ByteString key, int length) {
    return UnsafeByteOperations.unsafeWrap(
        key.substring(0, Math.min(length, key.size())).toByteArray());
  }

  /// The flow of its first two segments, which for Kubernetes is one resource or API group.
  public Flow top() {
    return new Flow(user, prefix.substring(0, prefixLength(prefix, 2)));
  }

  @Override
  public String toString() {
    return user.isEmpty() ? prefix.toStringUtf8() : user + ":" + prefix.toStringUtf8();
  }
}
