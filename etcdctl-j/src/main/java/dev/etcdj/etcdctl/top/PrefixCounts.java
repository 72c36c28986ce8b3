package dev.etcdj.etcdctl.top;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.text.KeySeparators;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Finds the prefixes with the most changes, in bounded memory (Misra and Gries, "Finding repeated
/// elements"). Counts are exact while there are at most [#MAX_PREFIXES] different ones; beyond that
/// each is too low by at most a thousandth of all changes.
/// Thread: safe.
public final class PrefixCounts {
  static final int MAX_PREFIXES = 1_000;
  private static final int MAX_PREFIX_BYTES = 256;

  private final long depth;
  private final Map<ByteString, Long> changes = new HashMap<>();
  private long total;

  /// How often keys that begin with `prefix` were put or deleted.
  public record PrefixCount(ByteString prefix, long changes) {}

  /// @param depth parts of a key, between separators, that make its prefix
  public PrefixCounts(long depth) {
    this.depth = depth;
  }

  /// Counts a change of `key`.
  public synchronized void add(ByteString key) {
    total++;
    changes.merge(prefixOf(key, depth), 1L, Long::sum);
    if (changes.size() > MAX_PREFIXES) {
      changes.replaceAll((_, count) -> count - 1);
      changes.values().removeIf(count -> count == 0);
    }
  }

  /// Up to the last separator within the depth; a key without one stands for itself.
  static ByteString prefixOf(ByteString key, long depth) {
    int length = KeySeparators.prefixLength(key, depth, MAX_PREFIX_BYTES);
    int end = length > 0 ? length : Math.min(key.size(), MAX_PREFIX_BYTES);
    // A copy, so that the long key is not kept.
    return ByteString.copyFrom(key.substring(0, end).toByteArray());
  }

  /// Returns the number of changes since the last [#takeHottest].
  synchronized long total() {
    return total;
  }

  /// Those with the most changes since the last call, the hottest first.
  public synchronized List<PrefixCount> takeHottest(int limit) {
    List<PrefixCount> hottest =
        changes.entrySet().stream()
            .map(entry -> new PrefixCount(entry.getKey(), entry.getValue()))
            .sorted(Comparator.comparingLong(PrefixCount::changes).reversed())
            .limit(limit)
            .toList();
    changes.clear();
    total = 0;
    return hottest;
  }
}
