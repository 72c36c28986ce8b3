package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Sends a stream's marked watchers their revisions from the recent events, one response per
/// revision (WATCH-45), one watcher after the other.
@OwnedBy("event-loop")
final class SyncedSender {
  /// Revisions that may be looked through for a watcher at one go. With more to look through it
  /// becomes unsynced, because [UnsyncedSender] goes in slices.
  private static final int MAX_LOOK = 4096;

  private final ClientStream stream;
  private final SyncedGroup group;
  private final HistorySource history;

  /// Marks of watchers that may have something to send.
  private final MarksQueue ready = new MarksQueue();

  /// Marks of watchers that have nothing to send up to `parkedAt`, but something above.
  private final MarksQueue parked = new MarksQueue();

  private long parkedAt;

  SyncedSender(ClientStream stream, WatchHub hub) {
    this.stream = stream;
    this.group = hub.group;
    this.history = hub.history;
  }

  /// Takes over marks from the inbox.
  void take(@Nullable Marks newest) {
    ready.addStack(newest);
  }

  /// Whether a limit that has moved to `limit` lets something through.
  boolean hasMore(long limit) {
    return !ready.isEmpty() || (!parked.isEmpty() && limit > parkedAt);
  }

  /// The next response with a revision ≤ `limit`, or null when no marked watcher has one.
  @Nullable WatchMessage next(long limit) {
    if (limit > parkedAt) {
      ready.addAll(parked);
    }
    for (Marks each = ready.poll(); each != null; each = ready.poll()) {
      WatchMessage message = each.watcher.cancelled ? null : next(each, limit);
      if (message != null || stream.waitsForMemory()) {
        return message;
      }
    }
    return null;
  }

  private @Nullable WatchMessage next(Marks marks, long limit) {
    StoreWatcher watcher = marks.watcher;
    watcher.skipTo(marks.first());
    if (marks.isEnded()) {
      stream.toUnsynced(watcher);
      return null;
    }
    long to = Math.min(marks.last(), limit);
    if (to - watcher.next > MAX_LOOK) {
      toUnsynced(watcher);
      return null;
    }
    while (watcher.next <= to) {
      RevisionEvents at = group.recent.get(watcher.next);
      List<EncodedEvent> wires = at == null ? null : wires(at, watcher);
      if (at == null || wires == null) {
        toUnsynced(watcher);
        return null;
      }
      if (!stream.reserve(wires)) {
        ready.add(marks);
        return null;
      }
      watcher.next++;
      if (!wires.isEmpty()) {
        marks.countSent();
        putBack(marks, limit);
        return stream.events(watcher, at.revision, wires);
      }
    }
    putBack(marks, limit);
    return null;
  }

  /// Null when previous values cannot be looked up because the store is being replaced, which may
  /// take long: watch-sync waits for the new one, not the event loop. Also null for a revision that
  /// has to be sent in parts.
  private @Nullable List<EncodedEvent> wires(RevisionEvents at, StoreWatcher watcher) {
    if (!watcher.prevKv) {
      return at.wiresFor(watcher.filter, false, group.recent, history, group.largeBytes);
    }
    if (!history.tryHold()) {
      return null;
    }
    try {
      return at.wiresFor(watcher.filter, true, group.recent, history, group.largeBytes);
    } finally {
      history.release();
    }
  }

  private void toUnsynced(StoreWatcher watcher) {
    SyncedEntry entry = watcher.entry;
    if (entry != null) {
      group.markUnsynced(entry);
    }
    stream.toUnsynced(watcher);
  }

  /// Releases the marks if the watcher has seen all of them, else keeps them for later.
  private void putBack(Marks marks, long limit) {
    long next = marks.watcher.next;
    if (marks.last() < next && !marks.release(next)) {
      return;
    }
    if (next <= Math.min(marks.last(), limit) || marks.isEnded()) {
      ready.add(marks);
    } else {
      parkedAt = limit;
      parked.add(marks);
    }
  }
}
