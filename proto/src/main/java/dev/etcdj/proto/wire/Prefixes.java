package dev.etcdj.proto.wire;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Finds the end of the range of all keys that begin with a prefix.
public final class Prefixes {
  private static final ByteString NO_END = ByteString.copyFrom(new byte[1]);

  private Prefixes() {}

  /// The least key after all that begin with `prefix`. It is null if the prefix is empty, or if
  /// each of its bytes is 0xff.
  public static byte @Nullable [] end(byte[] prefix) {
    for (int last = prefix.length - 1; last >= 0; last--) {
      if (prefix[last] != (byte) 0xff) {
        byte[] end = Arrays.copyOf(prefix, last + 1);
        end[last]++;
        return end;
      }
    }
    return null;
  }

  /// The `range_end` of a request for `prefix`, in which a zero byte means that there is no end.
  public static ByteString rangeEnd(ByteString prefix) {
    byte[] end = end(prefix.toByteArray());
    return end == null ? NO_END : ByteString.copyFrom(end);
  }
}
