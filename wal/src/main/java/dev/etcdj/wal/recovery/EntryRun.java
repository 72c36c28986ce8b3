package dev.etcdj.wal.recovery;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.wal.record.WalSnapshot;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Entries without gaps, by index, and what they follow: null while no snapshot is usable. Takes
/// the data off the oldest ones as [ReplayLimits] says.
///
/// Invariant: the normal entries up to `emptiedThrough`, and no others, have lost their data;
/// `dataBytes` is the data of the rest.
final class EntryRun {
  private final @Nullable WalSnapshot base;
  private final ReplayLimits limits;
  private final ArrayList<Entry> entries = new ArrayList<>();
  private long emptiedThrough;
  private long dataBytes;

  EntryRun(@Nullable WalSnapshot base, ReplayLimits limits) {
    this.base = base;
    this.limits = limits;
  }

  @Nullable WalSnapshot base() {
    return base;
  }

  List<Entry> entries() {
    return entries;
  }

  /// Index through which normal entries lack their data, 0 when all have it.
  long emptiedThrough() {
    return emptiedThrough;
  }

  /// Index of the first entry, or where it would have to be; 0 when anything may come first.
  long first() {
    if (!entries.isEmpty()) {
      return entries.getFirst().index();
    }
    return base == null ? 0 : base.index() + 1;
  }

  long last() {
    return entries.isEmpty() ? first() - 1 : entries.getLast().index();
  }

  @Nullable Entry at(long index) {
    return !entries.isEmpty() && index >= first() && index <= last()
        ? entries.get((int) (index - first()))
        : null;
  }

  /// Replaces everything from the entry's index on; false when that would leave a gap.
  ///
  /// @param commit the commit index that was logged last
  boolean put(Entry entry, long commit) {
    if (entries.isEmpty() ? base != null && entry.index() > first() : entry.index() > last() + 1) {
      return false;
    }
    if (base == null || entry.index() > base.index()) {
      if (entries.isEmpty() || entry.index() <= last()) {
        removeFrom(entry.index());
      }
      entries.add(entry);
      dataBytes += entry.data().length();
      emptyOldest(commit);
    }
    return true;
  }

  private void removeFrom(long index) {
    int kept = entries.isEmpty() ? 0 : (int) Math.max(0, index - first());
    List<Entry> replaced = entries.subList(kept, entries.size());
    for (Entry entry : replaced) {
      dataBytes -= entry.data().length();
    }
    replaced.clear();
    emptiedThrough = Math.min(emptiedThrough, index - 1);
  }

  private void emptyOldest(long commit) {
    while (true) {
      long oldest = Math.max(first(), emptiedThrough + 1);
      Entry entry = at(oldest);
      boolean isExcess = oldest <= commit && dataBytes > limits.dataBytes();
      if (entry == null || !(oldest <= limits.storedIndex() || isExcess)) {
        return;
      }
      if (entry.type() == EntryType.NORMAL) {
        entries.set(
            (int) (oldest - first()),
            new Entry(entry.term(), entry.index(), entry.type(), Bytes.EMPTY));
        dataBytes -= entry.data().length();
      }
      emptiedThrough = oldest;
    }
  }

  /// The entries behind `snapshot`, which belongs before or into this run.
  EntryRun after(WalSnapshot snapshot) {
    EntryRun rest = new EntryRun(snapshot, limits);
    for (Entry entry : entries) {
      if (entry.index() > snapshot.index()) {
        rest.entries.add(entry);
        rest.dataBytes += entry.data().length();
      }
    }
    rest.emptiedThrough = emptiedThrough > snapshot.index() ? emptiedThrough : 0;
    return rest;
  }
}
