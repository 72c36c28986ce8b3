package dev.etcdj.mvcc.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A key and one of its puts, as the index knows them. Scans reuse one instance: [#copy] what is to
/// be kept. An entry of the writer's own view is valid until the writer's next change.
public sealed class IndexEntry {
  private Leaf leaf = Leaf.EMPTY;
  private int position;
  private long modMain;
  private int modSub;

  /// Where a superseded put is; null for the newest put.
  private @Nullable KeyHistory history;

  private int row;

  /// The entry of one scan, which builds each key from the one before it.
  static final class Scanned extends IndexEntry {
    /// Begins with the key that was asked for last.
    private byte[] buffer = {};

    private @Nullable Leaf lastLeaf;
    private int lastPosition;

    @Override
    public byte[] key() {
      return Arrays.copyOf(keyBuffer(), keyLength());
    }

    @Override
    public byte[] keyBuffer() {
      if (lastLeaf == super.leaf
          && lastPosition == super.position - 1
          && keyLength() <= buffer.length) {
        super.leaf.keys().copySuffix(super.position, buffer);
      } else {
        buffer = super.key();
        lastLeaf = super.leaf;
      }
      lastPosition = super.position;
      return buffer;
    }
  }

  /// Main revision of the put.
  public long modMain() {
    return modMain;
  }

  /// Sub revision of the put.
  public int modSub() {
    return modSub;
  }

  /// Main revision that began the generation.
  public long create() {
    return history == null ? leaf.get(position, LeafRows.CREATE) : history.create(row);
  }

  /// Puts in the generation up to this one, from 1.
  public long version() {
    return history == null ? leaf.get(position, LeafRows.VERSION) : history.version(row);
  }

  /// Copy of the key.
  public byte[] key() {
    return leaf.keys().get(position);
  }

  /// Returns an array that begins with the key, which saves a copy in a scan. The caller must not
  /// change or keep it, because the scan overwrites it with the next key.
  public byte[] keyBuffer() {
    return key();
  }

  /// The length of the key.
  public int keyLength() {
    return leaf.keys().length(position);
  }

  /// A copy that no scan changes.
  public IndexEntry copy() {
    IndexEntry copy = new IndexEntry();
    copy.leaf = leaf;
    copy.position = position;
    copy.modMain = modMain;
    copy.modSub = modSub;
    copy.history = history;
    copy.row = row;
    return copy;
  }

  /// Takes the change of entry `at` that a reader at `revision` sees.
  ///
  /// @return false when the key does not exist there
  boolean seek(Leaf in, int at, long revision) {
    leaf = in;
    position = at;
    if (in.isDeletedAt(at, revision)) {
      return false;
    }
    long newestPut = in.get(at, LeafRows.MOD);
    if (newestPut <= revision) {
      modMain = newestPut;
      modSub = (int) in.get(at, LeafRows.SUB);
      history = null;
      return true;
    }
    KeyHistory superseded = in.history(at);
    int newest = superseded == null ? -1 : superseded.find(revision);
    if (superseded == null || newest < 0 || superseded.deletes(newest)) {
      return false;
    }
    modMain = superseded.main(newest);
    modSub = superseded.sub(newest);
    history = superseded;
    row = newest;
    return true;
  }
}
