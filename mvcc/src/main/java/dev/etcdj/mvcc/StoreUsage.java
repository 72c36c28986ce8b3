package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.index.IndexSums;
import dev.etcdj.mvcc.index.IndexSums.Sums;
import dev.etcdj.proto.etcdjpb.PrefixUsage;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import dev.etcdj.proto.text.KeySeparators;
import dev.etcdj.proto.wire.Prefixes;
import java.util.List;
import java.util.function.IntPredicate;

/// The keys and bytes under any prefix, at one moment. The figures come from sums in the key index,
/// so they are exact, read no value, and need no memory for each prefix. Immutable; any thread.
public final class StoreUsage {
  /// What [#list] returns at most, whatever it is asked for.
  public static final int MAX_PREFIXES = 10_000;

  /// The deepest level that [#list] returns, whatever it is asked for.
  public static final int MAX_DEPTH = 32;

  private static final int DEFAULT_LIMIT = 1_000;

  /// The empty key is no client's: it marks a row that only carries a revision.
  private static final byte[] LEAST_KEY = {0};

  private final long revision;
  private final IndexSums sums;

  /// What is stored under a prefix. Bytes are the lengths of keys and values, uncompressed.
  ///
  /// @param depth the segments between the prefix that was asked for and this one
  /// @param keys those that exist
  /// @param liveBytes of the keys that exist
  /// @param historyBytes of the superseded puts and the deletions that no compaction has removed,
  ///     without deletions at the compacted revision itself
  public record Prefix(ByteString prefix, int depth, long keys, long liveBytes, long historyBytes) {
    public long totalBytes() {
      return liveBytes + historyBytes;
    }

    public PrefixUsage message() {
      return PrefixUsage.newBuilder()
          .setPrefix(prefix)
          .setKeys(keys)
          .setLiveBytes(liveBytes)
          .setHistoryBytes(historyBytes)
          .build();
    }
  }

  /// @param prefixes in key order; each comes with its parents
  /// @param more whether prefixes were left out
  public record Listing(Prefix total, List<Prefix> prefixes, boolean more) {}

  StoreUsage(StoreState state) {
    this.revision = state.revision();
    this.sums = new IndexSums(state.index());
  }

  /// The revision of the store at that moment.
  public long revision() {
    return revision;
  }

  /// Everything that begins with `prefix`. Costs O(log n).
  public Prefix of(ByteString prefix) {
    byte[] bytes = prefix.toByteArray();
    Sums under = sums.before(Prefixes.end(bytes)).minus(sums.before(start(bytes)));
    return new Prefix(prefix, 0, under.keys(), under.liveBytes(), under.historyBytes());
  }

  /// The lengths of `key` and its value; 0 if the key does not exist. Costs O(log n).
  public long liveBytesOf(ByteString key) {
    return sums.liveBytesOf(key.toByteArray());
  }

  /// Answers `Inspect.Usage`, without the header.
  ///
  /// @throws IllegalArgumentException if the separators are not valid
  public UsageResponse list(UsageRequest request) {
    int limit = request.getLimit() == 0 ? DEFAULT_LIMIT : request.getLimit();
    KeySeparators separators = KeySeparators.orSlash(request.getSeparators());
    Listing listing = list(request.getPrefix(), separators::contains, request.getDepth(), limit);
    return UsageResponse.newBuilder()
        .setTotal(listing.total().message())
        .addAllPrefixes(listing.prefixes().stream().map(Prefix::message).toList())
        .setSeparators(ByteString.copyFromUtf8(separators.characters()))
        .setMore(listing.more())
        .build();
  }

  /// Lists the largest prefixes below `prefix`, by live and history bytes together. A segment ends
  /// with a separator that is not the first byte of the key.
  ///
  /// The work is bounded, but it is too much for an event loop. If there are too many prefixes to
  /// visit them all, each one that holds a ten-thousandth of the total is still found.
  ///
  /// @param isSeparator tests a byte of a key; true only for ASCII
  /// @param depth how many segments below `prefix` are listed
  /// @param limit the most prefixes to return
  public Listing list(ByteString prefix, IntPredicate isSeparator, int depth, int limit) {
    return list(prefix, isSeparator, depth, limit, PrefixSearch.Effort.DEFAULT);
  }

  Listing list(
      ByteString prefix,
      IntPredicate isSeparator,
      int depth,
      int limit,
      PrefixSearch.Effort effort) {
    return new PrefixSearch(
            sums,
            of(prefix),
            isSeparator,
            Math.min(depth, MAX_DEPTH),
            Math.min(limit, MAX_PREFIXES),
            effort)
        .run();
  }

  /// The least key that begins with `prefix`.
  static byte[] start(byte[] prefix) {
    return prefix.length == 0 ? LEAST_KEY : prefix;
  }
}
