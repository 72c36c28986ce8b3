package dev.etcdj.mvcc.watch;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The last revisions without a gap, bounded by count and bytes; the oldest make room. Below these
/// bounds [EventExpiry] drops those that have been sent.
///
/// [SyncedGroup] adds and removes them under its lock. Any thread reads them without a lock: it
/// finds a revision or learns that it is gone.
final class RecentEvents {
  private static final int SEGMENT_REVISIONS = 256;

  private final AtomicReferenceArray<@Nullable RevisionEvents> slots;

  /// The chunks of [#segmentAt] by their first revision, with which they are dropped.
  private final ConcurrentHashMap<Long, HistoryChunk> segments = new ConcurrentHashMap<>();

  private final LongSupplier maxBytes;

  /// Threads that look previous values up add to it too.
  private final AtomicLong bytes = new AtomicLong();

  /// Revisions kept: first ≤ revision < next. Both are written under the group's lock.
  private volatile long first;

  private volatile long next;

  RecentEvents(int maxRevisions, LongSupplier maxBytes) {
    this.slots = new AtomicReferenceArray<>(maxRevisions);
    this.maxBytes = maxBytes;
  }

  @Nullable RevisionEvents get(long revision) {
    RevisionEvents found = slots.get(slot(revision));
    return found != null && found.revision == revision ? found : null;
  }

  /// The segment that begins at `revision`, as a chunk whose index all unsynced watchers share.
  ///
  /// @return null if none begins there, or if it is incomplete
  @Nullable HistoryChunk segmentAt(long revision) {
    // Atomic with the removal in dropFirst(), so no segment outlives its first revision.
    return revision % SEGMENT_REVISIONS == 0
        ? segments.computeIfAbsent(revision, this::collectSegment)
        : null;
  }

  private @Nullable HistoryChunk collectSegment(long from) {
    RevisionEvents[] revisions = new RevisionEvents[SEGMENT_REVISIONS];
    for (int i = revisions.length - 1; i >= 0; i--) {
      RevisionEvents at = get(from + i);
      if (at == null) {
        return null;
      }
      revisions[i] = at;
    }
    return new HistoryChunk(from, from + SEGMENT_REVISIONS - 1, revisions, 0);
  }

  /// Appends. The newest always stays, however large it is. If its revision does not follow the
  /// one before, all others are dropped first. Under the group's lock.
  void add(RevisionEvents events) {
    if (events.revision != next) {
      clear();
      first = events.revision;
    }
    if (events.revision - first == slots.length()) {
      dropFirst();
    }
    slots.set(slot(events.revision), events);
    next = events.revision + 1;
    bytes.addAndGet(events.weight());
    expireBelow(first, 0);
  }

  /// Accounts for what an event grew by.
  void charge(long grownBytes) {
    if (grownBytes > 0) {
      bytes.addAndGet(grownBytes);
    }
  }

  /// Wire form of an event with prev_kv, looked up once for all that ask. Only a commit makes room,
  /// so previous values are not kept once they have added half of the limit.
  EncodedEvent wireWithPrevious(WatchEvent event, WatchEvent.Values values) {
    if (bytes.get() / 3 <= maxBytes.getAsLong() / 2) {
      charge(event.resolvePrevious(values));
    }
    EncodedEvent known = event.knownWithPrevious();
    return known != null ? known : event.encodeWithPrevious(values);
  }

  /// Drops the oldest revisions that exceed the present limit, and those below `revision` while
  /// more than `reserveBytes` are held. The newest stays. Under the group's lock.
  void expireBelow(long revision, long reserveBytes) {
    long limit = maxBytes.getAsLong();
    long reserve = Math.min(reserveBytes, limit);
    while (next - first > 1 && bytes.get() > (first < revision ? reserve : limit)) {
      dropFirst();
    }
  }

  /// Under the group's lock.
  void clear() {
    while (first < next) {
      dropFirst();
    }
  }

  /// The oldest revision that is kept.
  long first() {
    return first;
  }

  /// Whether [#expireBelow] could drop a revision with this reserve.
  boolean exceeds(long reserveBytes) {
    return bytes.get() > reserveBytes && next - first > 1;
  }

  long bytes() {
    return bytes.get();
  }

  private void dropFirst() {
    RevisionEvents gone = slots.getAndSet(slot(first), null);
    assert gone != null && gone.revision == first;
    if (first % SEGMENT_REVISIONS == 0) {
      segments.remove(first);
    }
    long freed = gone.weight();
    for (WatchEvent event : gone.events) {
      freed += event.forget();
    }
    bytes.addAndGet(-freed);
    first++;
  }

  private int slot(long revision) {
    return (int) (revision % slots.length());
  }
}
