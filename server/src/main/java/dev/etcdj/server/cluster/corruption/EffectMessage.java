package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.statemachine.state.WriteSetChecksums;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// What members of ours ask each other about the effects of entries, as big-endian numbers of 8
/// bytes.
///
/// ```
/// request: format, cluster, member asked, index, index, …
/// answer:  index, sum, index, sum, …       ascending; an index without a known sum is left out
/// ```
final class EffectMessage {
  private static final int HEAD = 3;

  private EffectMessage() {}

  static byte[] request(long cluster, long member, long[] indexes) {
    ByteBuffer out = ByteBuffer.allocate(Long.BYTES * (HEAD + indexes.length));
    out.putLong(WriteSetChecksums.FORMAT).putLong(cluster).putLong(member);
    out.asLongBuffer().put(indexes);
    return out.array();
  }

  /// The indexes that are asked for, or null when the request is not for this member: a URL may
  /// have passed to another member, even of another cluster.
  static long @Nullable [] indexes(byte[] request, long cluster, long member) {
    long[] all = numbers(request);
    if (all.length < HEAD
        || all[0] != WriteSetChecksums.FORMAT
        || all[1] != cluster
        || all[2] != member) {
      return null;
    }
    return Arrays.copyOfRange(all, HEAD, all.length);
  }

  /// Where this member's sums begin between two of the `indexes`, as after a snapshot, that place
  /// is told too. The entries up to the next index would not be compared otherwise.
  static byte[] answer(long[] indexes, WriteSetChecksums sums) {
    ByteBuffer out = ByteBuffer.allocate(2 * Long.BYTES * (indexes.length + 1));
    long first = sums.nearestRetainedIndex(0);
    for (int at = 0; at < indexes.length; at++) {
      long index = indexes[at];
      if (at > 0 && indexes[at - 1] < first && first < index) {
        out.putLong(first).putLong(sums.sumAt(first));
      }
      if (sums.hasSumAt(index)) {
        out.putLong(index).putLong(sums.sumAt(index));
      }
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  /// The numbers that a message consists of.
  static long[] numbers(byte[] message) {
    long[] numbers = new long[message.length / Long.BYTES];
    ByteBuffer.wrap(message).asLongBuffer().get(numbers);
    return numbers;
  }
}
