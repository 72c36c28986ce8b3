package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import org.jspecify.annotations.Nullable;

/// One watcher as its stream knows it: a position, what it asks for, and flags.
///
/// A watcher is in one of three states:
///
/// - *synced*: `entry` is set, and commits leave their marks for the watcher in it;
/// - *unsynced*: it waits in its stream's [UnsyncedSender] and reads history; commits do not know
///   it;
/// - *ended*: it was cancelled, or compaction removed the history it needs.
@OwnedBy("event-loop")
final class StoreWatcher {
  final long id;
  final EventFilter filter;
  final long startRevision;
  final boolean prevKv;
  final boolean progressNotify;
  final boolean fragment;

  /// Every matching event below this revision was sent.
  /// Invariant: it only grows.
  long next;

  /// Its place in the synced group, null while it is unsynced. The group may have ended the entry
  /// already; the stream sees that when it takes the entry's marks.
  @Nullable SyncedEntry entry;

  /// Whether the watcher has ever been synced. If it is behind now, it did not ask for that.
  boolean following;

  /// As `following`, but a [LargeResponse] does not clear it.
  boolean wasSynced;

  /// No revision above `lastMark` and up to `markedThrough` concerns the watcher. Set when it
  /// leaves the synced group, so that it does not search those in history.
  long lastMark;

  long markedThrough;

  boolean cancelled;

  /// Compaction has removed the history that it needs.
  boolean compacted;

  /// Events were sent since the last progress notification was due (WATCH-72).
  boolean sentSinceTick;

  StoreWatcher(long id, WatchRange range, WatchSpec spec) {
    this.id = id;
    this.filter = new EventFilter(range, spec.noPut(), spec.noDelete());
    this.startRevision = spec.startRevision();
    this.prevKv = spec.prevKv();
    this.progressNotify = spec.progressNotify();
    this.fragment = spec.fragment();
  }

  /// The heap that it takes, with its entry and its place in the group's index.
  long heapBytes() {
    WatchRange range = filter.range();
    return 480L + range.start.length + (range.end == null ? 0 : range.end.length);
  }

  /// Any thread. The fields are read without synchronization, which the sending of each event would
  /// pay for. A value that is out of date only makes the watcher seem to be where it just was.
  void visitIfBehind(long firstQueued, UnsentEvents.Visitor visitor) {
    SyncedEntry marks = entry;
    long from = Math.min(firstQueued, firstUnsent(marks));
    if (from != Long.MAX_VALUE) {
      WatchRange range = filter.range();
      visitor.behind(range.key, range.rangeEnd(), from, marks != null || following);
    }
  }

  /// The first revision that it may need; [Long#MAX_VALUE] if it is not behind.
  long firstUnsent() {
    return firstUnsent(entry);
  }

  private long firstUnsent(@Nullable SyncedEntry marks) {
    long from = marks == null ? next : Math.max(next, marks.first());
    boolean behind = !compacted && (marks == null || marks.last() >= from || marks.isEnded());
    return behind ? from : Long.MAX_VALUE;
  }

  /// Passes over revisions that do not concern this watcher.
  void skipTo(long revision) {
    next = Math.max(next, revision);
  }
}
