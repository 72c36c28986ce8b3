package dev.etcdj.mvcc;

import dev.etcdj.mvcc.index.KeyIndex;
import dev.etcdj.mvcc.schema.KeyRows;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.IntToLongFunction;
import java.util.zip.CRC32C;

/// Estimates the heap that a store's keys will take, in about 1 MiB of its own. One thread.
///
/// It follows a sample of the keys, chosen by their hashes (threshold sampling). A key's chance is
/// proportional to its size, so a few very long keys are not missed. The sample of a small store
/// has all keys.
///
/// The index stores a shared prefix once, so the keys take one byte for each distinct prefix. A
/// second sample counts those.
public final class IndexEstimate {
  private static final int MAX_SAMPLES = 1 << 14;
  private static final int MAX_PREFIXES = 1 << 12;

  private final IntToLongFunction leasedKeyBytes;
  private final CRC32C crc = new CRC32C();
  private final Map<Long, Sample> samples = new HashMap<>();

  /// A key of at least this size is always sampled.
  private double thresholdBytes = 1;

  /// The hashes of the distinct prefixes that begin with at least `prefixZeros` zero bits.
  private final Set<Long> prefixes = new HashSet<>();

  private int prefixZeros;
  private long rows;

  /// The previous row's key stands in for a key's neighbour in the index.
  private byte[] previousKey = new byte[0];

  private record Sample(
      int keyLength, int commonLength, boolean changed, boolean deleted, boolean leased) {}

  /// @param leasedKeyBytes what a key of the given length takes in addition while it has a lease
  public IndexEstimate(IntToLongFunction leasedKeyBytes) {
    this.leasedKeyBytes = leasedKeyBytes;
  }

  /// Counts the next row of bucket `key`.
  ///
  /// @param keyValue begins with the `length` bytes of the row's value or of its head
  /// @throws dev.etcdj.proto.check.StorageException if the row is damaged
  public void add(byte[] row, byte[] keyValue, int length) {
    WireKeyValue change = KeyRows.parse(row, keyValue, length);
    byte[] key = length == 0 ? new byte[0] : change.keyBytes();
    long hash = hash(key);
    rows++;
    addPrefixes(key);
    byte[] neighbour = previousKey;
    previousKey = key;
    if (!isSampled(hash, key.length)) {
      return;
    }
    Sample known = samples.get(hash);
    int common =
        Math.max(Arrays.mismatch(neighbour, key), known == null ? 0 : known.commonLength());
    boolean deleted = RevisionKey.isTombstone(row);
    boolean changed = known != null && (known.changed() || !deleted);
    samples.put(hash, new Sample(key.length, common, changed, deleted, change.lease() != 0));
    while (samples.size() > MAX_SAMPLES) {
      thresholdBytes *= 2;
      samples.entrySet().removeIf(each -> !isSampled(each.getKey(), each.getValue().keyLength()));
    }
  }

  private void addPrefixes(byte[] key) {
    long state = 0;
    for (int i = 0; i < Math.min(key.length, KeyIndex.MAX_SHARED_BYTES); i++) {
      state = (state + Byte.toUnsignedInt(key[i]) + 1) * 0x9e3779b97f4a7c15L;
      long hash = mix(state);
      if (Long.numberOfLeadingZeros(hash) >= prefixZeros) {
        prefixes.add(hash);
      }
    }
    while (prefixes.size() > MAX_PREFIXES) {
      prefixZeros++;
      prefixes.removeIf(hash -> Long.numberOfLeadingZeros(hash) < prefixZeros);
    }
  }

  /// The estimate for the rows so far.
  public long bytes() {
    double changesInLeaves = 0;
    double bytes = (long) prefixes.size() << prefixZeros;
    for (Sample sample : samples.values()) {
      double represented = 1 / chance(sample.keyLength());
      changesInLeaves += sample.deleted() ? 2 * represented : represented;
      bytes +=
          represented
              * (KeyIndex.bytesOfKey(sample.keyLength(), sample.changed())
                  - Math.min(sample.keyLength(), KeyIndex.MAX_SHARED_BYTES)
                  + KeyIndex.boundaryBytesOfKey(sample.keyLength(), sample.commonLength())
                  + (sample.leased() ? leasedKeyBytes.applyAsLong(sample.keyLength()) : 0));
    }
    // The changes are counted in full, because one key outside the sample may have most of them.
    return (long) (bytes + Math.max(0, rows - changesInLeaves) * KeyIndex.BYTES_PER_CHANGE);
  }

  private double chance(int keyLength) {
    return Math.min(1, KeyIndex.bytesOfKey(keyLength, false) / thresholdBytes);
  }

  private boolean isSampled(long hash, int keyLength) {
    return (hash >>> 11) * 0x1p-53 < chance(keyLength);
  }

  private long hash(byte[] key) {
    crc.reset();
    crc.update(key);
    return mix(crc.getValue() | (long) key.length << 32);
  }

  /// The sums of similar keys are related, so their bits are mixed as in SplitMix64.
  private static long mix(long sum) {
    long bits = (sum ^ (sum >>> 30)) * 0xbf58476d1ce4e5b9L;
    bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
    return bits ^ (bits >>> 31);
  }
}
