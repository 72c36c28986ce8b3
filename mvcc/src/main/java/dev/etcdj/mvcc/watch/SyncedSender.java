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
  private final EventSelector selector;

  /// Marks of watchers that may have something to send.
  private final MarksQueue ready = new MarksQueue();

  /// Marks of watchers that have nothing to send up to `parkedAt`, but something above.
  private final MarksQueue parked = new MarksQueue();

  private long parkedAt;

  SyncedSender(ClientStream stream, WatchHub hub) {
    this.stream = stream;
    this.group = hub.group;
    this.selector = new EventSelector(stream, hub);
  }

  /// Takes over marks from the inbox.
  void take(@Nullable Marks newest) {
    ready.addStack(newest);
  }

  void dropCancelled() {
    ready.dropCancelled();
    parked.dropCancelled();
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
      if (message != null || stream.isPaused()) {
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
      List<EncodedEvent> wires =
          at == null ? null : selector.select(at, true, watcher.filter, watcher.prevKv);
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

  private void toUnsynced(StoreWatcher watcher) {
    SyncedEntry entry = watcher.entry;
    if (entry != null) {
      watcher.markedThrough = group.markUnsynced(entry);
      watcher.lastMark = entry.last();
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
