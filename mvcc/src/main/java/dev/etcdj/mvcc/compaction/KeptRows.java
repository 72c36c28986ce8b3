package dev.etcdj.mvcc.compaction;

import dev.etcdj.mvcc.index.IndexEntry;
import dev.etcdj.mvcc.index.IndexView;
import dev.etcdj.mvcc.schema.RevisionKey;

/// Decides which rows a compaction at revision C keeps (KV-103): of each key the newest row up to C
/// if it is a put, a tombstone if it is of C itself, and all later rows. One thread.
///
/// The index answers which row that is, in any state from the moment C was decided on until a later
/// compaction has finished: later changes do not alter what is newest up to C, and pruning keeps
/// exactly that.
public final class KeptRows {
  private final long revision;
  private final IndexEntry entry = new IndexEntry();

  public KeptRows(long revision) {
    this.revision = revision;
  }

  /// @param row the row's revision key
  /// @param key the key that the row changes
  public boolean stays(IndexView index, byte[] row, byte[] key) {
    long main = RevisionKey.main(row);
    if (main > revision) {
      return true;
    }
    if (RevisionKey.isTombstone(row)) {
      return main == revision && !index.find(key, revision, entry);
    }
    return index.find(key, revision, entry)
        && entry.modMain() == main
        && entry.modSub() == RevisionKey.sub(row);
  }
}
