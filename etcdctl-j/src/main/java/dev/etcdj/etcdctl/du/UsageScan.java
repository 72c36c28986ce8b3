package dev.etcdj.etcdctl.du;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.proto.text.KeySeparators;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/// Adds up the sizes of keys and values by reading them page by page. The pages are not pinned to a
/// revision, so that a compaction cannot end the scan.
final class UsageScan {
  private static final int FIRST_PAGE_KEYS = 8;
  private static final int MAX_PAGE_KEYS = 500;

  /// The number of keys in a page is chosen from the previous page to give about this size.
  private static final long PAGE_BYTES = 2_000_000;

  /// A key counts at least this much against the limit, which so also bounds the number of pages
  /// and the prefixes in memory.
  private static final int MIN_KEY_COST_BYTES = 1_000;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final ByteString prefix;
  private final KeySeparators separators;
  private final int depth;
  private final PrefixUsage.Builder total;
  private final Map<ByteString, PrefixUsage.Builder> prefixes = new HashMap<>();
  private ResponseHeader header = ResponseHeader.getDefaultInstance();
  private ByteString lastKey = ByteString.EMPTY;
  private long remainingKeys;

  UsageScan(ByteString prefix, KeySeparators separators, int depth) {
    this.prefix = prefix;
    this.separators = separators;
    this.depth = depth;
    this.total = PrefixUsage.newBuilder().setPrefix(prefix);
  }

  /// Reads pages until all keys are read, or about `maxBytes`.
  ///
  /// @return whether all keys were read
  boolean run(MemberInspector member, long maxBytes) {
    KeyRange range = prefix.isEmpty() ? KeyRange.all() : KeyRange.prefix(prefix);
    RangeRequest.Builder request =
        RangeRequest.newBuilder()
            .setKey(range.key())
            .setRangeEnd(range.end())
            .setSerializable(true)
            .setLimit(FIRST_PAGE_KEYS);
    long cost = 0;
    while (cost < maxBytes) {
      RangeResponse page = member.call(KVGrpc.getRangeMethod(), request.build());
      header = page.getHeader();
      long pageCost = 0;
      for (KeyValue pair : page.getKvsList()) {
        int bytes = pair.getKey().size() + pair.getValue().size();
        add(pair.getKey(), bytes);
        pageCost += Math.max(bytes, MIN_KEY_COST_BYTES);
      }
      if (!page.getMore() || page.getKvsCount() == 0) {
        return true;
      }
      cost += pageCost;
      remainingKeys = page.getCount() - page.getKvsCount();
      long fitting = Math.min(PAGE_BYTES, maxBytes - cost) * page.getKvsCount() / pageCost;
      request
          .setKey(lastKey.concat(ZERO))
          .setLimit(Math.clamp(fitting, 1, Math.min(4 * request.getLimit(), MAX_PAGE_KEYS)));
    }
    return false;
  }

  void add(ByteString key, long bytes) {
    lastKey = key;
    count(total, bytes);
    int segments = 0;
    // A separator at the start of a key does not end a segment.
    for (int at = Math.max(1, prefix.size()); at < key.size() && segments < depth; at++) {
      if (separators.contains(key.byteAt(at))) {
        segments++;
        ByteString name = ByteString.copyFrom(key.substring(0, at + 1).toByteArray());
        count(prefixes.computeIfAbsent(name, _ -> PrefixUsage.newBuilder().setPrefix(name)), bytes);
      }
    }
  }

  private static void count(PrefixUsage.Builder usage, long bytes) {
    usage.setKeys(usage.getKeys() + 1).setLiveBytes(usage.getLiveBytes() + bytes);
  }

  ByteString lastKey() {
    return lastKey;
  }

  /// Returns how many keys follow [#lastKey] after an incomplete scan.
  long remainingKeys() {
    return remainingKeys;
  }

  /// Returns the `limit` largest prefixes. A prefix is never listed without its parents.
  UsageResponse result(int limit) {
    Comparator<PrefixUsage> byKey =
        Comparator.comparing(
            PrefixUsage::getPrefix, ByteString.unsignedLexicographicalComparator());
    return UsageResponse.newBuilder()
        .setHeader(header)
        .setTotal(total)
        .setMore(prefixes.size() > limit)
        .addAllPrefixes(
            prefixes.values().stream()
                .map(PrefixUsage.Builder::build)
                .sorted(
                    Comparator.comparingLong(PrefixUsage::getLiveBytes)
                        .reversed()
                        .thenComparing(byKey))
                .limit(limit)
                .sorted(byKey)
                .toList())
        .build();
  }
}
