package dev.etcdj.mvcc.watch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A piece of history read once for all watchers: every stored change with from ≤ revision ≤
/// through. Thread-safe: immutable, but for its index and the previous values of its events.
final class HistoryChunk {
  /// Sorting the keys costs about as much as this many scans.
  private static final int SCANS_BEFORE_INDEX = 16;

  /// A watcher with more events in the chunk scans it.
  private static final int MAX_INDEXED_MATCHES = 64;

  /// @param byKey the events of all revisions but `others`
  /// @param others the revisions that have an index of their own
  private record Index(WatchEvent[] byKey, List<RevisionEvents> others) {}

  final long from;
  final long through;
  final RevisionEvents[] revisions;

  /// Size when it was read.
  final long bytes;

  private final AtomicInteger scans = new AtomicInteger();

  /// Read by every stream and by watch-sync.
  private volatile @Nullable Index index;

  HistoryChunk(long from, long through, RevisionEvents[] revisions, long bytes) {
    this.from = from;
    this.through = through;
    this.revisions = revisions;
    this.bytes = bytes;
  }

  boolean covers(long revision) {
    return from <= revision && revision <= through;
  }

  /// The revisions from `first` on that may have events in `range`, in order.
  List<RevisionEvents> candidates(WatchRange range, long first) {
    if (index == null && scans.incrementAndGet() == SCANS_BEFORE_INDEX) {
      index = buildIndex();
    }
    Index keys = index;
    List<RevisionEvents> found = keys == null ? null : search(keys, range, first);
    return found != null
        ? found
        : Arrays.asList(revisions).subList(indexOf(first), revisions.length);
  }

  private Index buildIndex() {
    return new Index(
        Stream.of(revisions)
            .filter(at -> !at.isIndexed())
            .flatMap(at -> Stream.of(at.events))
            .sorted(WatchEvent::compareKey)
            .toArray(WatchEvent[]::new),
        Stream.of(revisions).filter(RevisionEvents::isIndexed).toList());
  }

  /// @return null if the range has too many events
  private @Nullable List<RevisionEvents> search(Index keys, WatchRange range, long first) {
    WatchEvent[] byKey = keys.byKey;
    int low = 0;
    for (int high = byKey.length; low < high; ) {
      int middle = (low + high) >>> 1;
      if (byKey[middle].compareKey(range.start) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    if (low + MAX_INDEXED_MATCHES < byKey.length
        && range.contains(byKey[low + MAX_INDEXED_MATCHES])) {
      return null;
    }
    List<RevisionEvents> found = new ArrayList<>(keys.others);
    for (int i = low; i < byKey.length && range.contains(byKey[i]); i++) {
      found.add(revisions[indexOf(byKey[i].revision())]);
    }
    found.removeIf(at -> at.revision < first);
    return found.size() < 2
        ? found
        : found.stream().distinct().sorted(Comparator.comparingLong(at -> at.revision)).toList();
  }

  /// Index of the first entry at or above `revision`.
  int indexOf(long revision) {
    int low = 0;
    int high = revisions.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (revisions[middle].revision < revision) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
