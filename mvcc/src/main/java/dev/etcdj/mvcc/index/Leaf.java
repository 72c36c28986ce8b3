package dev.etcdj.mvcc.index;

import static dev.etcdj.mvcc.index.LeafRows.CREATE;
import static dev.etcdj.mvcc.index.LeafRows.DELETED;
import static dev.etcdj.mvcc.index.LeafRows.DELETED_SUB;
import static dev.etcdj.mvcc.index.LeafRows.LENGTH;
import static dev.etcdj.mvcc.index.LeafRows.MOD;
import static dev.etcdj.mvcc.index.LeafRows.SUB;
import static dev.etcdj.mvcc.index.LeafRows.VERSION;

import dev.etcdj.mvcc.index.LeafKeys.Position;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Up to [#MAX_ENTRIES] keys and their changes, in a few arrays, so that the garbage collector
/// visits objects for each leaf and not for each key.
///
/// A key's row has its newest put, and the deletion that followed it. Only older changes are in a
/// [KeyHistory]. So a deletion takes no memory of its own, and can pass while the index is full.
final class Leaf extends Node {
  static final int MAX_ENTRIES = 64;

  /// Splits leaves of long keys early, so that a copy stays cheap.
  private static final int SPLIT_KEY_BYTES = 8 << 10;

  /// Each leaf costs a separator, which can be as long as a key. So a leaf of up to half of
  /// [#MAX_ENTRIES] is split only above this size.
  static final int MAX_KEY_BYTES = 128 << 10;

  private static final int SPARE_ENTRIES = 16;
  private static final int MAX_SPARE_KEY_BYTES = 1 << 8;

  /// What is counted for a key beside its suffix: 5 bytes in [LeafKeys], a row of 19, a reference
  /// to a history, and 10 for its part of a half-full leaf's objects and separator. A store with
  /// low revisions and without deletions needs about 20. The count ignores that, so that it is the
  /// same after a restart, and on every member.
  static final int ENTRY_BYTES = 38;

  static final Leaf EMPTY = new Leaf(-1, 0, 0);

  /// May belong to an older leaf too. Then `rows` has no spare room, so an insertion copies both.
  private LeafKeys keys;

  private LeafRows rows;

  /// Null while no key has a history.
  private @Nullable KeyHistory @Nullable [] histories;

  private Leaf(long owner, int capacity, int keyBytes) {
    this(owner, new LeafKeys(capacity, keyBytes), new LeafRows(capacity));
  }

  private Leaf(long owner, LeafKeys keys, LeafRows rows) {
    super(owner);
    this.keys = keys;
    this.rows = rows;
  }

  /// Has all its arrays in common with `older`.
  private Leaf(long owner, Leaf older) {
    super(owner);
    take(older);
  }

  @Override
  int size() {
    return keys.size();
  }

  /// Only for reading.
  LeafKeys keys() {
    return keys;
  }

  /// The number in a column of [LeafRows].
  long get(int at, int column) {
    return rows.get(at, column);
  }

  /// Whether the newest change of entry `at` is a put.
  boolean isLive(int at) {
    return rows.get(at, DELETED) == 0;
  }

  /// Whether its newest change is a deletion at `revision` or before.
  boolean isDeletedAt(int at, long revision) {
    long deleted = rows.get(at, DELETED);
    return deleted != 0 && deleted <= revision;
  }

  @Nullable KeyHistory history(int at) {
    return histories == null ? null : histories[at];
  }

  /// Memory that its keys and their changes take, in bytes.
  long bytes() {
    long bytes = bytesWithoutHistories();
    for (int i = 0; i < size(); i++) {
      bytes += historyHeapBytes(i);
    }
    return bytes;
  }

  long bytesWithoutHistories() {
    return (long) size() * ENTRY_BYTES + KeyIndex.bytesOfArray(keys.suffixBytes());
  }

  private long historyHeapBytes(int at) {
    KeyHistory history = history(at);
    return history == null ? 0 : history.bytes();
  }

  boolean isOverfull() {
    return size() > 1 && !fits(size(), keys.suffixBytes());
  }

  static boolean fits(int entries, long keyBytes) {
    return entries <= MAX_ENTRIES
        && keyBytes <= (entries > MAX_ENTRIES / 2 ? SPLIT_KEY_BYTES : MAX_KEY_BYTES);
  }

  /// What entry `at` adds to [#liveBytes].
  long liveBytesOf(int at) {
    return isLive(at) ? putBytes(at) : 0;
  }

  /// What entry `at` adds to [#historyBytes].
  long historyBytesOf(int at) {
    KeyHistory history = history(at);
    long bytes = isLive(at) ? 0 : putBytes(at) + keys.length(at);
    return history == null
        ? bytes
        : bytes + (long) history.count() * keys.length(at) + history.valueBytes();
  }

  private long putBytes(int at) {
    return get(at, VERSION) == 0 ? 0 : keys.length(at) + get(at, LENGTH);
  }

  /// Position of the first key ≥ `key`.
  int lowerBound(byte[] key) {
    return keys.search(key).at();
  }

  /// Live keys before position `to`.
  int liveBefore(int to) {
    if (live == size()) {
      return to;
    }
    int count = 0;
    for (int i = 0; i < to; i++) {
      count += isLive(i) ? 1 : 0;
    }
    return count;
  }

  /// This leaf if `epoch` may change it, else a copy that shares its keys.
  Leaf owned(long epoch) {
    if (owner == epoch) {
      return this;
    }
    Leaf copy = new Leaf(epoch, this);
    copy.resizeChanges(size());
    return copy;
  }

  /// A leaf that `epoch` may change, with room for one more key. Only a leaf that gets several keys
  /// in one epoch gets spare room.
  Leaf withRoom(long epoch, int suffixBytes) {
    int keyBytes = keys.suffixBytes() + suffixBytes;
    if (owner != epoch) {
      Leaf copy = new Leaf(epoch, this);
      copy.resize(size() + 1, keyBytes);
      return copy;
    }
    if (rows.capacity() == size() || keys.spareSuffixBytes() < suffixBytes) {
      resize(size() + SPARE_ENTRIES, keyBytes + Math.min(keyBytes / 2, MAX_SPARE_KEY_BYTES));
    }
    return this;
  }

  /// Adds a change that continues those of entry `at`; `version` 0 for a deletion.
  ///
  /// @return bytes that this takes in memory
  long supersede(int at, long main, int sub, long create, long version, int length) {
    long before = historyHeapBytes(at);
    exclude(at);
    if (version == 0) {
      rows.set(at, DELETED, main);
      rows.set(at, DELETED_SUB, sub);
      include(at);
    } else {
      setHistory(at, historyWithRow(at));
      set(at, main, sub, create, version, length);
    }
    return historyHeapBytes(at) - before;
  }

  /// The history of entry `at`, followed by the changes in its row.
  private @Nullable KeyHistory historyWithRow(int at) {
    KeyHistory history = history(at);
    long version = get(at, VERSION);
    if (version != 0) {
      int length = (int) get(at, LENGTH);
      history =
          KeyHistory.append(
              history, get(at, MOD), (int) get(at, SUB), get(at, CREATE), version, length);
    }
    return isLive(at)
        ? history
        : KeyHistory.append(history, get(at, DELETED), (int) get(at, DELETED_SUB), 0, 0, 0);
  }

  /// Replaces all that is known of entry `at`.
  ///
  /// @return bytes that this takes in memory, never more than 0
  long replace(int at, long main, int sub, long create, long version, int length) {
    long before = historyHeapBytes(at);
    exclude(at);
    setHistory(at, null);
    set(at, main, sub, create, version, length);
    return -before;
  }

  /// Needs a leaf [#withRoom].
  void insert(
      Position position, byte[] key, long main, int sub, long create, long version, int length) {
    int at = position.at();
    rows.shift(at, size());
    if (histories != null) {
      System.arraycopy(histories, at, histories, at + 1, size() - at);
      histories[at] = null;
    }
    keys.insert(position, key);
    set(at, main, sub, create, version, length);
  }

  /// Moves the entries from `at` on into a new leaf.
  Leaf split(int at) {
    Leaf right = slice(at, size());
    take(slice(0, at));
    return right;
  }

  /// Where to split: in the middle, by bytes when long keys are the cause.
  int splitPoint() {
    if (size() > MAX_ENTRIES) {
      return size() / 2;
    }
    int at = 1;
    while (at < size() - 1 && keys.start(at) < keys.suffixBytes() / 2) {
      at++;
    }
    return at;
  }

  /// Entries [from, to) as a leaf of their own, without spare room.
  private Leaf slice(int from, int to) {
    Leaf part = new Leaf(owner, keys.slice(from, to), rows.copy(from, to));
    for (int i = from; i < to; i++) {
      part.setHistory(i - from, history(i));
      part.include(i - from);
    }
    return part;
  }

  /// This leaf's entries followed by those of `right`, in a new leaf.
  Leaf concat(long epoch, Leaf right) {
    int prefix = keys.search(right.keys.get(0)).shared();
    int keyBytes = keys.suffixBytes() + right.keys.suffixBytes() - prefix;
    Leaf both = new Leaf(epoch, size() + right.size(), keyBytes);
    both.append(this, 0);
    both.append(right, prefix);
    return both;
  }

  /// @param prefix the length that the first key of `source` shares with this leaf's last key
  private void append(Leaf source, int prefix) {
    for (int i = 0; i < source.size(); i++) {
      copyEntry(source, i, i == 0 ? prefix : source.keys.shared(i), source.history(i));
    }
  }

  /// A leaf without what no read at `revision` or later needs: superseded changes, and keys whose
  /// deletion is not younger. The same leaf when there is nothing to drop.
  Leaf pruned(long epoch, long revision) {
    if (!hasPrunable(revision)) {
      return this;
    }
    Leaf rest = new Leaf(epoch, size(), keys.suffixBytes());
    // Two keys share the shortest of the prefixes that the neighbours between them share.
    int prefix = 0;
    for (int i = 0; i < size(); i++) {
      prefix = Math.min(prefix, keys.shared(i));
      if (!isDeletedAt(i, revision)) {
        KeyHistory all = history(i);
        KeyHistory kept = all == null ? null : all.without(all.prunable(revision, get(i, MOD)));
        rest.copyEntry(this, i, prefix, kept);
        prefix = LeafKeys.MAX_SHARED;
      }
    }
    rest.trim();
    return rest;
  }

  private boolean hasPrunable(long revision) {
    for (int i = 0; i < size(); i++) {
      KeyHistory history = history(i);
      if (isDeletedAt(i, revision)
          || (history != null && history.prunable(revision, get(i, MOD)) > 0)) {
        return true;
      }
    }
    return false;
  }

  /// Gives spare room back.
  void trim() {
    if (rows.capacity() > size() || keys.spareSuffixBytes() > 0) {
      resize(size(), keys.suffixBytes());
    }
  }

  private void copyEntry(Leaf source, int from, int prefix, @Nullable KeyHistory history) {
    int at = size();
    keys.append(source.keys, from, prefix);
    for (int column = 0; column < LeafRows.COLUMNS; column++) {
      rows.set(at, column, source.get(from, column));
    }
    setHistory(at, history);
    include(at);
  }

  /// Writes the row of an entry that the sums do not include, and adds the entry to them.
  private void set(int at, long main, int sub, long create, long version, int length) {
    rows.set(at, MOD, main);
    rows.set(at, SUB, sub);
    rows.set(at, CREATE, create);
    rows.set(at, VERSION, version);
    rows.set(at, LENGTH, length);
    rows.set(at, DELETED, version == 0 ? main : 0);
    rows.set(at, DELETED_SUB, version == 0 ? sub : 0);
    include(at);
  }

  private void setHistory(int at, @Nullable KeyHistory history) {
    if (histories == null && history != null) {
      histories = new KeyHistory[rows.capacity()];
    }
    if (histories != null) {
      histories[at] = history;
    }
  }

  /// Adds entry `at` to the sums.
  private void include(int at) {
    live += isLive(at) ? 1 : 0;
    liveBytes += liveBytesOf(at);
    historyBytes += historyBytesOf(at);
    maxMod = Math.max(maxMod, get(at, isLive(at) ? MOD : DELETED));
  }

  /// Takes entry `at` out of the sums.
  private void exclude(int at) {
    live -= isLive(at) ? 1 : 0;
    liveBytes -= liveBytesOf(at);
    historyBytes -= historyBytesOf(at);
  }

  private void resize(int capacity, int keyBytes) {
    keys = keys.copy(capacity, keyBytes);
    resizeChanges(capacity);
  }

  private void resizeChanges(int capacity) {
    rows = rows.copy(0, capacity);
    histories = histories == null ? null : Arrays.copyOf(histories, capacity);
  }

  private void take(Leaf other) {
    live = other.live;
    liveBytes = other.liveBytes;
    historyBytes = other.historyBytes;
    maxMod = other.maxMod;
    keys = other.keys;
    rows = other.rows;
    histories = other.histories;
  }
}
