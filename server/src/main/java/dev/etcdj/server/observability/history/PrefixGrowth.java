package dev.etcdj.server.observability.history;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.text.KeySeparators;
import dev.etcdj.server.admission.Flow;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Finds the prefix that has grown most since the last sample. It measures only the prefixes with
/// the most traffic and their parents, so its cost does not grow with the store.
@OwnedBy("reports")
final class PrefixGrowth {
  /// A child with this part of the growth is named instead of its parent.
  private static final double MAIN_PART = 0.8;

  /// The live bytes at the last sample. The empty prefix is the whole store.
  private Map<ByteString, Long> liveBytes;

  PrefixGrowth(StoreUsage store) {
    this.liveBytes = Map.of(ByteString.EMPTY, store.of(ByteString.EMPTY).liveBytes());
  }

  /// @param busy the prefixes with the most bytes in the last minute
  void measure(StoreUsage store, List<TopEntry> busy, HistorySample.Builder sample) {
    Map<ByteString, Long> before = liveBytes;
    Map<ByteString, Long> grown = new HashMap<>();
    liveBytes = new HashMap<>();
    for (TopEntry entry : busy) {
      long parentGrowth = 0;
      for (int segments = 0; segments <= Flow.MAX_SEGMENTS; segments++) {
        ByteString prefix = cut(entry.getName(), segments);
        long live = liveBytes.computeIfAbsent(prefix, _ -> store.of(prefix).liveBytes());
        Long earlier = before.get(prefix);
        // A prefix that has just become busy was not measured, so its growth is estimated.
        parentGrowth =
            earlier != null
                ? live - earlier
                : Math.min(parentGrowth, Math.min(live, entry.getRequestBytes()));
        grown.merge(prefix, parentGrowth, Math::max);
      }
    }
    sample.setLiveBytes(
        liveBytes.computeIfAbsent(ByteString.EMPTY, all -> store.of(all).liveBytes()));
    double most = grown.values().stream().mapToDouble(Long::doubleValue).max().orElse(0);
    grown.entrySet().stream()
        .filter(prefix -> most > 0 && prefix.getValue().doubleValue() >= MAIN_PART * most)
        .max(Comparator.comparingInt(prefix -> prefix.getKey().size()))
        .ifPresent(
            prefix -> sample.setGrownPrefix(prefix.getKey()).setGrownBytes(prefix.getValue()));
  }

  /// Returns at most the first `segments` segments of a key.
  static ByteString cut(ByteString key, int segments) {
    return key.substring(0, KeySeparators.prefixLength(key, segments, Flow.MAX_PREFIX_BYTES));
  }
}
