package dev.etcdj.mvcc.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Up to [#MAX_ENTRIES] keys side by side with the newest change of each, in columns: a search
/// touches one array of key bytes, a scan runs through memory in order, and a million keys are
/// some twenty thousand objects to the garbage collector instead of two million.
///
/// ```
/// keys      k0 k1 k2 …          bytes one after the other; key i ends before ends[i]
/// mods      main revision of the newest change
/// subs      its sub revision; absent while all are 0
/// creates   main revision that began the generation; 0 after a deletion
/// versions  puts in the generation; 0 after a deletion
/// lengths   of the value; 0 after a deletion
/// histories superseded changes; absent while no key has any
/// ```
final class Leaf extends Node {
  static final int MAX_ENTRIES = 64;

  /// Splits leaves of long keys early, so that a copy stays cheap.
  private static final int SPLIT_KEY_BYTES = 8 << 10;

  /// Each leaf costs a separator, which can be as long as a key. So a leaf of up to half of
  /// [#MAX_ENTRIES] is split only above this size.
  static final int MAX_KEY_BYTES = 128 << 10;

  private static final int MAX_SPARE_KEY_BYTES = 1 << 10;

  /// What the columns take for a key, spare room included.
  static final int ENTRY_BYTES = 50;

  static final Leaf EMPTY = new Leaf(-1, 0, 0);

  private int size;
  private byte[] keys;
  private int[] ends;
  long[] mods;
  private int @Nullable [] subs;
  long[] creates;
  long[] versions;
  private int[] lengths;
  private @Nullable KeyHistory @Nullable [] histories;

  /// Whether `keys` and `ends` belong to an older leaf too.
  private boolean keysShared;

  /// Whether `creates` does. The leaf has no spare room then, so an insertion copies it first.
  private boolean createsShared;

  Leaf(long owner, int capacity, int keyBytes) {
    super(owner);
    keys = new byte[keyBytes];
    ends = new int[capacity];
    mods = new long[capacity];
    creates = new long[capacity];
    versions = new long[capacity];
    lengths = new int[capacity];
  }

  /// Has all its columns in common with `older`.
  private Leaf(long owner, Leaf older) {
    super(owner);
    take(older);
    keysShared = true;
    createsShared = true;
  }

  @Override
  int size() {
    return size;
  }

  int keyBytes() {
    return start(size);
  }

  /// Memory that its keys and their changes take, in bytes.
  long bytes() {
    long bytes = (long) size * ENTRY_BYTES;
    for (int i = 0; i < size; i++) {
      bytes += KeyIndex.bytesOfArray(keyLength(i)) + historyHeapBytes(i);
    }
    return bytes;
  }

  private long historyHeapBytes(int at) {
    KeyHistory history = history(at);
    return history == null ? 0 : history.bytes();
  }

  boolean isOverfull() {
    return size > 1 && !fits(size, keyBytes());
  }

  static boolean fits(int entries, int keyBytes) {
    return entries <= MAX_ENTRIES
        && keyBytes <= (entries > MAX_ENTRIES / 2 ? SPLIT_KEY_BYTES : MAX_KEY_BYTES);
  }

  int sub(int at) {
    return subs == null ? 0 : subs[at];
  }

  @Nullable KeyHistory history(int at) {
    return histories == null ? null : histories[at];
  }

  byte[] key(int at) {
    return Arrays.copyOfRange(keys, start(at), ends[at]);
  }

  int keyLength(int at) {
    return ends[at] - start(at);
  }

  /// What entry `at` adds to [#liveBytes].
  long liveBytesOf(int at) {
    return versions[at] > 0 ? (long) keyLength(at) + lengths[at] : 0;
  }

  /// What entry `at` adds to [#historyBytes].
  long historyBytesOf(int at) {
    KeyHistory history = history(at);
    long bytes = versions[at] > 0 ? 0 : keyLength(at);
    return history == null
        ? bytes
        : bytes + (long) history.count() * keyLength(at) + history.valueBytes();
  }

  /// Position of the first key ≥ `key`.
  int lowerBound(byte[] key) {
    int low = 0;
    int high = size;
    while (low < high) {
      int mid = (low + high) >>> 1;
      if (compare(mid, key) < 0) {
        low = mid + 1;
      } else {
        high = mid;
      }
    }
    return low;
  }

  /// Whether its first key is ≤ `key`.
  boolean beginsUpTo(byte[] key) {
    return size > 0 && compare(0, key) <= 0;
  }

  boolean holds(int at, byte[] key) {
    return at < size && Arrays.equals(keys, start(at), ends[at], key, 0, key.length);
  }

  /// Live keys before position `to`.
  int liveBefore(int to) {
    int count = 0;
    for (int i = 0; i < to; i++) {
      count += versions[i] > 0 ? 1 : 0;
    }
    return count;
  }

  /// This leaf if `epoch` may change it, else a copy with room for `more` entries.
  Leaf owned(long epoch, int more, int moreKeyBytes) {
    if (owner == epoch) {
      return this;
    }
    Leaf copy = new Leaf(epoch, this);
    int capacity = size + more;
    if (more > 0) {
      copy.keys = Arrays.copyOf(keys, keyBytes() + moreKeyBytes);
      copy.ends = Arrays.copyOf(ends, capacity);
      copy.keysShared = false;
      copy.resizeColumns(capacity);
    } else {
      // A put of a key that exists changes neither keys nor their creation.
      copy.resizeChanges(capacity);
    }
    return copy;
  }

  /// Replaces the newest change of entry `at`, which becomes history.
  ///
  /// @return bytes that this takes in memory
  long supersede(int at, long main, int sub, long create, long version, int length) {
    long before = historyHeapBytes(at);
    if (histories == null) {
      histories = new KeyHistory[mods.length];
    }
    count(at, -1);
    histories[at] =
        KeyHistory.append(histories[at], mods[at], sub(at), creates[at], versions[at], lengths[at]);
    set(at, main, sub, create, version, length);
    return historyHeapBytes(at) - before;
  }

  /// Replaces all that is known of entry `at`.
  ///
  /// @return bytes that this takes in memory, never more than 0
  long replace(int at, long main, int sub, long create, long version, int length) {
    long before = historyHeapBytes(at);
    count(at, -1);
    if (histories != null) {
      histories[at] = null;
    }
    set(at, main, sub, create, version, length);
    return -before;
  }

  void insert(int at, byte[] key, long main, int sub, long create, long version, int length) {
    makeRoom(key.length);
    int from = start(at);
    int moved = size - at;
    System.arraycopy(keys, from, keys, from + key.length, keyBytes() - from);
    System.arraycopy(key, 0, keys, from, key.length);
    for (int i = size; i > at; i--) {
      ends[i] = ends[i - 1] + key.length;
    }
    ends[at] = from + key.length;
    System.arraycopy(mods, at, mods, at + 1, moved);
    System.arraycopy(creates, at, creates, at + 1, moved);
    System.arraycopy(versions, at, versions, at + 1, moved);
    System.arraycopy(lengths, at, lengths, at + 1, moved);
    if (subs != null) {
      System.arraycopy(subs, at, subs, at + 1, moved);
    }
    if (histories != null) {
      System.arraycopy(histories, at, histories, at + 1, moved);
      histories[at] = null;
    }
    size++;
    set(at, main, sub, create, version, length);
  }

  /// Moves the entries from `at` on into a new leaf.
  Leaf split(int at) {
    Leaf right = slice(at, size);
    Leaf left = slice(0, at);
    take(left);
    return right;
  }

  /// Where to split: in the middle, by bytes when long keys are the cause.
  int splitPoint() {
    if (size > MAX_ENTRIES) {
      return size / 2;
    }
    int at = 1;
    while (at < size - 1 && ends[at - 1] < keyBytes() / 2) {
      at++;
    }
    return at;
  }

  /// Entries [from, to) as a leaf of their own, without spare room.
  private Leaf slice(int from, int to) {
    Leaf part = new Leaf(owner, to - from, start(to) - start(from));
    part.append(this, from, to);
    return part;
  }

  private void append(Leaf source, int from, int to) {
    for (int i = from; i < to; i++) {
      copyEntry(source, i, source.history(i));
    }
  }

  /// This leaf's entries followed by those of `right`, in a new leaf.
  Leaf concat(long epoch, Leaf right) {
    Leaf both = new Leaf(epoch, size + right.size, keyBytes() + right.keyBytes());
    both.append(this, 0, size);
    both.append(right, 0, right.size);
    return both;
  }

  /// A leaf without what no read at `revision` or later needs: superseded changes, and keys whose
  /// deletion is not younger. The same leaf when there is nothing to drop.
  Leaf pruned(long epoch, long revision) {
    if (!hasPrunable(revision)) {
      return this;
    }
    Leaf rest = new Leaf(epoch, size, keyBytes());
    for (int i = 0; i < size; i++) {
      if (versions[i] == 0 && mods[i] <= revision) {
        continue;
      }
      KeyHistory history = history(i);
      rest.copyEntry(
          this, i, history == null ? null : history.without(history.prunable(revision, mods[i])));
    }
    rest.trim();
    return rest;
  }

  private boolean hasPrunable(long revision) {
    for (int i = 0; i < size; i++) {
      if (versions[i] == 0 && mods[i] <= revision) {
        return true;
      }
      KeyHistory history = history(i);
      if (history != null && history.prunable(revision, mods[i]) > 0) {
        return true;
      }
    }
    return false;
  }

  /// Gives spare room back.
  void trim() {
    if (mods.length > size || keys.length > keyBytes()) {
      keys = Arrays.copyOf(keys, keyBytes());
      ends = Arrays.copyOf(ends, size);
      keysShared = false;
      resizeColumns(size);
    }
  }

  private void copyEntry(Leaf source, int i, @Nullable KeyHistory history) {
    int from = source.start(i);
    int length = source.ends[i] - from;
    int to = keyBytes();
    System.arraycopy(source.keys, from, keys, to, length);
    ends[size] = to + length;
    if (history != null) {
      if (histories == null) {
        histories = new KeyHistory[mods.length];
      }
      histories[size] = history;
    }
    int at = size++;
    set(
        at,
        source.mods[i],
        source.sub(i),
        source.creates[i],
        source.versions[i],
        source.lengths[i]);
  }

  /// Writes the newest change of an entry that the sums do not include, and adds the entry to them.
  private void set(int at, long main, int sub, long create, long version, int length) {
    mods[at] = main;
    if (creates[at] != create) {
      ownCreates();
      creates[at] = create;
    }
    versions[at] = version;
    lengths[at] = length;
    if (subs == null && sub != 0) {
      subs = new int[mods.length];
    }
    if (subs != null) {
      subs[at] = sub;
    }
    maxMod = Math.max(maxMod, main);
    count(at, 1);
  }

  /// Adds entry `at` to the sums, or with a `sign` of -1 takes it out.
  private void count(int at, int sign) {
    live += versions[at] > 0 ? sign : 0;
    liveBytes += sign * liveBytesOf(at);
    historyBytes += sign * historyBytesOf(at);
  }

  private void makeRoom(int moreKeyBytes) {
    int bytes = keyBytes() + moreKeyBytes;
    if (keysShared || keys.length < bytes) {
      int spare = Math.min(keyBytes() / 2, MAX_SPARE_KEY_BYTES);
      keys = Arrays.copyOf(keys, Math.max(bytes, keyBytes() + spare));
    }
    if (mods.length == size) {
      int capacity = size + Math.max(4, size / 2);
      ends = Arrays.copyOf(ends, capacity);
      resizeColumns(capacity);
    } else if (keysShared || ends.length == size) {
      ends = Arrays.copyOf(ends, mods.length);
    }
    keysShared = false;
  }

  private void ownCreates() {
    if (createsShared) {
      creates = Arrays.copyOf(creates, mods.length);
      createsShared = false;
    }
  }

  private void resizeColumns(int capacity) {
    resizeChanges(capacity);
    creates = Arrays.copyOf(creates, capacity);
    createsShared = false;
  }

  private void resizeChanges(int capacity) {
    mods = Arrays.copyOf(mods, capacity);
    versions = Arrays.copyOf(versions, capacity);
    lengths = Arrays.copyOf(lengths, capacity);
    subs = subs == null ? null : Arrays.copyOf(subs, capacity);
    histories = histories == null ? null : Arrays.copyOf(histories, capacity);
  }

  private void take(Leaf other) {
    size = other.size;
    live = other.live;
    liveBytes = other.liveBytes;
    historyBytes = other.historyBytes;
    maxMod = other.maxMod;
    keys = other.keys;
    ends = other.ends;
    keysShared = false;
    createsShared = false;
    mods = other.mods;
    subs = other.subs;
    creates = other.creates;
    versions = other.versions;
    lengths = other.lengths;
    histories = other.histories;
  }

  private int compare(int at, byte[] key) {
    return Arrays.compareUnsigned(keys, start(at), ends[at], key, 0, key.length);
  }

  private int start(int at) {
    return at == 0 ? 0 : ends[at - 1];
  }
}
