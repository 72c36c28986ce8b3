package dev.etcdj.mvcc.index;

import java.util.Arrays;

/// The keys of a leaf, in order. Each is stored without the prefix that it shares with the key
/// before it (front coding, as in a block of LevelDB).
///
/// ```
/// key       shared  suffix
/// /pods/a1  0       /pods/a1
/// /pods/a2  7       2
/// /pods/b   6       b
/// ```
///
/// Invariant: `shared` is the whole length of that prefix, up to [#MAX_SHARED].
final class LeafKeys {
  /// A restart can cut the leaves at other keys, and each leaf stores its first key whole. This
  /// limit keeps that from changing the size of the index by much.
  static final int MAX_SHARED = 255;

  private final byte[] shared;

  /// The suffixes, one after the other. Suffix i ends before `ends[i]`.
  private final byte[] suffixes;

  private final int[] ends;
  private int size;

  /// Where a key is, or where it would be inserted.
  ///
  /// @param at position of the first key that is not less
  /// @param shared the length of the prefix that it shares with the key before that position
  record Position(int at, int shared, boolean found) {}

  LeafKeys(int capacity, int suffixBytes) {
    this(new byte[capacity], new byte[suffixBytes], new int[capacity], 0);
  }

  private LeafKeys(byte[] shared, byte[] suffixes, int[] ends, int size) {
    this.shared = shared;
    this.suffixes = suffixes;
    this.ends = ends;
    this.size = size;
  }

  /// A copy with room for `capacity` keys, whose suffixes take `suffixBytes`.
  LeafKeys copy(int capacity, int suffixBytes) {
    return new LeafKeys(
        Arrays.copyOf(shared, capacity),
        Arrays.copyOf(suffixes, suffixBytes),
        Arrays.copyOf(ends, capacity),
        size);
  }

  /// The keys [from, to), without spare room.
  LeafKeys slice(int from, int to) {
    // The first of them is stored whole, so the others move by this much.
    int shift = shared(from) - start(from);
    LeafKeys part = new LeafKeys(to - from, start(to) + shift);
    part.append(this, from, 0);
    System.arraycopy(suffixes, ends[from], part.suffixes, part.ends[0], start(to) - ends[from]);
    for (int i = from + 1; i < to; i++) {
      part.shared[i - from] = shared[i];
      part.ends[i - from] = ends[i] + shift;
    }
    part.size = to - from;
    return part;
  }

  int size() {
    return size;
  }

  int suffixBytes() {
    return start(size);
  }

  int spareSuffixBytes() {
    return suffixes.length - suffixBytes();
  }

  /// The bytes of the suffixes before position `at`.
  int start(int at) {
    return at == 0 ? 0 : ends[at - 1];
  }

  int shared(int at) {
    return Byte.toUnsignedInt(shared[at]);
  }

  int length(int at) {
    return shared(at) + ends[at] - start(at);
  }

  byte[] get(int at) {
    byte[] key = new byte[length(at)];
    copyKey(at, 0, key, 0);
    return key;
  }

  /// Turns the key before `at`, with which `key` begins, into key `at`.
  void copySuffix(int at, byte[] key) {
    System.arraycopy(suffixes, start(at), key, shared(at), ends[at] - start(at));
  }

  /// Whether there is a first key, and it is ≤ `key`.
  boolean beginsUpTo(byte[] key) {
    return size > 0 && Arrays.compareUnsigned(suffixes, 0, ends[0], key, 0, key.length) <= 0;
  }

  /// The search is linear, but most keys are decided by their `shared` alone.
  Position search(byte[] key) {
    // The length of the prefix that `key` shares with the key before `at`, which is less than it.
    int matched = 0;
    int at = 0;
    for (; at < size && shared(at) >= matched; at++) {
      // A key that shares more with that smaller key is smaller too.
      if (shared(at) > matched) {
        continue;
      }
      int common = commonLength(at, key, matched);
      int inSuffix = start(at) + common;
      int inKey = matched + common;
      if (inKey == key.length) {
        return new Position(at, matched, inSuffix == ends[at]);
      }
      if (inSuffix < ends[at] && Byte.compareUnsigned(suffixes[inSuffix], key[inKey]) > 0) {
        break;
      }
      matched = Math.min(inKey, MAX_SHARED);
    }
    return new Position(at, matched, false);
  }

  /// Inserts a key that [#search] did not find. There must be room for its suffix.
  void insert(Position position, byte[] key) {
    int at = position.at();
    int prefix = position.shared();
    // The next key may share more with the new key than with its former neighbour.
    int saved = 0;
    if (at < size && shared(at) == prefix) {
      saved = Math.min(commonLength(at, key, prefix), MAX_SHARED - prefix);
      shared[at] = (byte) (prefix + saved);
    }
    int from = start(at);
    int length = key.length - prefix;
    System.arraycopy(suffixes, from + saved, suffixes, from + length, suffixBytes() - from - saved);
    System.arraycopy(key, prefix, suffixes, from, length);
    System.arraycopy(shared, at, shared, at + 1, size - at);
    for (int i = size; i > at; i--) {
      ends[i] = ends[i - 1] + length - saved;
    }
    shared[at] = (byte) prefix;
    ends[at] = from + length;
    size++;
  }

  /// Adds key `at` of `source` as the last key.
  ///
  /// @param prefix the length that it shares with the present last key
  void append(LeafKeys source, int at, int prefix) {
    source.copyKey(at, prefix, suffixes, suffixBytes());
    shared[size] = (byte) prefix;
    ends[size] = suffixBytes() + source.length(at) - prefix;
    size++;
  }

  /// Copies key `at` without its first `skipped` bytes, from its end to its beginning.
  private void copyKey(int at, int skipped, byte[] target, int offset) {
    int end = length(at);
    for (int i = at; end > skipped; i--) {
      int from = Math.max(shared(i), skipped);
      if (from < end) {
        int inSuffixes = start(i) + from - shared(i);
        System.arraycopy(suffixes, inSuffixes, target, offset + from - skipped, end - from);
        end = from;
      }
    }
  }

  /// The length of the common prefix of suffix `at` and of `key` from `offset` on.
  private int commonLength(int at, byte[] key, int offset) {
    if (start(at) == ends[at] || offset == key.length || suffixes[start(at)] != key[offset]) {
      return 0;
    }
    int mismatch = Arrays.mismatch(suffixes, start(at), ends[at], key, offset, key.length);
    return mismatch < 0 ? key.length - offset : mismatch;
  }
}
