package dev.etcdj.mvcc.watch;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Synced watchers of one and the same range. Removal moves the last one into the gap.
/// [SyncedGroup] owns it, under its lock.
final class WatcherSet {
  private @Nullable SyncedEntry[] items = new @Nullable SyncedEntry[2];
  private int size;

  // The latest revisions in which a put and a deletion have marked these watchers.
  private long putRevision;
  private long deleteRevision;

  /// Whether `event` is the first of its kind in its revision. Further ones mark nobody new.
  boolean takeFirst(WatchEvent event) {
    long before = event.isDelete() ? deleteRevision : putRevision;
    if (event.isDelete()) {
      deleteRevision = event.revision();
    } else {
      putRevision = event.revision();
    }
    return before != event.revision();
  }

  int size() {
    return size;
  }

  SyncedEntry get(int index) {
    SyncedEntry found = items[index];
    assert found != null;
    return found;
  }

  void add(SyncedEntry entry) {
    if (size == items.length) {
      items = Arrays.copyOf(items, size * 2);
    }
    entry.slot = size;
    items[size++] = entry;
  }

  void remove(SyncedEntry entry) {
    SyncedEntry last = get(--size);
    assert items[entry.slot] == entry;
    items[entry.slot] = last;
    last.slot = entry.slot;
    items[size] = null;
    entry.slot = -1;
    if (items.length > 16 && size < items.length / 4) {
      items = Arrays.copyOf(items, items.length / 2);
    }
  }
}
